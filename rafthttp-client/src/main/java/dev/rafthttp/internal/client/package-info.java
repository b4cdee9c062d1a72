/** Peer management and outbound streams, posts, probes and snapshots, built on Jetty's client. */
@NullMarked
package dev.rafthttp.internal.client;

import org.jspecify.annotations.NullMarked;
