/** A simulated Raft member, used by {@code verify-node} and the etcd interoperability tests. */
@NullMarked
package dev.rafthttp.cli.simulation;

import org.jspecify.annotations.NullMarked;
