/** Faults that are made on purpose in what passes a relay. */
@NullMarked
package dev.rafthttp.relay.faults;

import org.jspecify.annotations.NullMarked;
