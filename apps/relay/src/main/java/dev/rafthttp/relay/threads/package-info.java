/** The threads that all parts of a relay share. */
@NullMarked
package dev.rafthttp.relay.threads;

import org.jspecify.annotations.NullMarked;
