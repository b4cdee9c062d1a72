/** Faults that are made on purpose in what passes a relay. */
@NullMarked
package dev.rafthttp.sidecar.relay.faults;

import org.jspecify.annotations.NullMarked;
