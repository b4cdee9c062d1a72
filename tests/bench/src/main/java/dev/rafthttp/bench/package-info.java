/** The {@code rafthttp-bench} command and its subcommands. */
@NullMarked
package dev.rafthttp.bench;

import org.jspecify.annotations.NullMarked;
