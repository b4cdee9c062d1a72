/** How a member connects to peers: sockets, addresses and TLS. */
@NullMarked
package dev.rafthttp.internal.client.connector;

import org.jspecify.annotations.NullMarked;
