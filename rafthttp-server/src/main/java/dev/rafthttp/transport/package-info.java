/** The Jetty-based transport, which combines the client and the server. */
@NullMarked
package dev.rafthttp.transport;

import org.jspecify.annotations.NullMarked;
