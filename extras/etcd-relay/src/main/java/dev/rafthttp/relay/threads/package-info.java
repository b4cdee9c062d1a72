/** The threads shared by the relay's components. */
@NullMarked
package dev.rafthttp.relay.threads;

import org.jspecify.annotations.NullMarked;
