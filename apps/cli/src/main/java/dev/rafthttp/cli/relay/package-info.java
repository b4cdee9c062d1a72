/** The {@code rafthttp relay} command. */
@NullMarked
package dev.rafthttp.cli.relay;

import org.jspecify.annotations.NullMarked;
