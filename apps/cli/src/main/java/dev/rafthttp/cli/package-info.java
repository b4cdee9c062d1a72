/** The {@code rafthttp} executable. The commands are in subpackages. */
@NullMarked
package dev.rafthttp.cli;

import org.jspecify.annotations.NullMarked;
