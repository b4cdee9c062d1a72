/** The records of a trace, and the space-time diagram that is drawn from them. */
@NullMarked
package dev.rafthttp.nemesis.trace;

import org.jspecify.annotations.NullMarked;
