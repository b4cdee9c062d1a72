/** {@code rafthttp check}: checks Raft's safety properties in recorded messages. */
@NullMarked
package dev.rafthttp.cli.check;

import org.jspecify.annotations.NullMarked;
