/** The command {@code rafthttp-bench}: each class with a {@code @Command} is one of its commands. */
@NullMarked
package dev.rafthttp.bench;

import org.jspecify.annotations.NullMarked;
