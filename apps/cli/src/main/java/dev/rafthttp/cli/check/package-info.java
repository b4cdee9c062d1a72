/** {@code rafthttp check}: checks Raft safety properties in a recorded trace. */
@NullMarked
package dev.rafthttp.cli.check;

import org.jspecify.annotations.NullMarked;
