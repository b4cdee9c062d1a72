/** The executable {@code rafthttp}: its commands, each in a package of its own. */
@NullMarked
package dev.rafthttp.cli;

import org.jspecify.annotations.NullMarked;
