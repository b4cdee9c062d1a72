/** Runs SOFAJRaft for comparison. */
@NullMarked
package dev.rafthttp.bench.sofajraft;

import org.jspecify.annotations.NullMarked;
