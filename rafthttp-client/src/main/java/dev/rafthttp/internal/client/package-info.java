/** The peer manager, and the dials, posts, probes and snapshots of its peers, on Jetty's client. */
@NullMarked
package dev.rafthttp.internal.client;

import org.jspecify.annotations.NullMarked;
