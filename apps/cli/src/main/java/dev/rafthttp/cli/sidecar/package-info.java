/** {@code rafthttp sidecar}: its options and their validation. */
@NullMarked
package dev.rafthttp.cli.sidecar;

import org.jspecify.annotations.NullMarked;
