/** Connection limits, timeouts and TLS for the peer port. */
@NullMarked
package dev.rafthttp.internal.server.connector;

import org.jspecify.annotations.NullMarked;
