/** {@code rafthttp verify-node}: checks a node against the sidecar client contract. */
@NullMarked
package dev.rafthttp.cli.verify;

import org.jspecify.annotations.NullMarked;
