/** The {@code rafthttp relay} and {@code rafthttp insert} commands. */
@NullMarked
package dev.rafthttp.cli.relay;

import org.jspecify.annotations.NullMarked;
