/** Implements {@code rafthttp relay}, a proxy for the peer traffic of an etcd cluster. */
@NullMarked
package dev.rafthttp.relay;

import org.jspecify.annotations.NullMarked;
