/** The {@code attach} command, which acts as a node. */
@NullMarked
package dev.rafthttp.cli.attach;

import org.jspecify.annotations.NullMarked;
