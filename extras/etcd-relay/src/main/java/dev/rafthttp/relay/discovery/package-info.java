/** Discovers the cluster members and their addresses by polling targets and other relays. */
@NullMarked
package dev.rafthttp.relay.discovery;

import org.jspecify.annotations.NullMarked;
