/** The {@code kvstore node} command, which runs a single member behind a sidecar. */
@NullMarked
package dev.rafthttp.kvstore.node;

import org.jspecify.annotations.NullMarked;
