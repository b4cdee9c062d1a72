/** The {@code rafthttp sidecar} command. */
@NullMarked
package dev.rafthttp.cli.sidecar;

import org.jspecify.annotations.NullMarked;
