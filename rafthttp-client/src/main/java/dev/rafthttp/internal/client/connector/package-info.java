/** Sockets, address resolution and TLS for outbound peer connections. */
@NullMarked
package dev.rafthttp.internal.client.connector;

import org.jspecify.annotations.NullMarked;
