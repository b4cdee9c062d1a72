/** Fault injection for relayed traffic. */
@NullMarked
package dev.rafthttp.relay.faults;

import org.jspecify.annotations.NullMarked;
