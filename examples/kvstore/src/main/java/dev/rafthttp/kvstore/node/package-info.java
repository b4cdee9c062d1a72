/** {@code kvstore node}: one member in a process of its own, behind its sidecar. */
@NullMarked
package dev.rafthttp.kvstore.node;

import org.jspecify.annotations.NullMarked;
