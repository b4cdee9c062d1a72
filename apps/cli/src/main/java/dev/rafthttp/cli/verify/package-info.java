/** {@code rafthttp verify-node}: tries whether a node keeps the rules for a node behind a sidecar. */
@NullMarked
package dev.rafthttp.cli.verify;

import org.jspecify.annotations.NullMarked;
