/** Per-direction counters for relayed traffic. */
@NullMarked
package dev.rafthttp.relay.traffic;

import org.jspecify.annotations.NullMarked;
