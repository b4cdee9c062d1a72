/** Where peers connect: limits, timeouts and TLS. */
@NullMarked
package dev.rafthttp.internal.server.connector;

import org.jspecify.annotations.NullMarked;
