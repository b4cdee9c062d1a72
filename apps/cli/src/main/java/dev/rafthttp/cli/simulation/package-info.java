/** The simulated Raft member that {@code verify-node} and the tests against etcd put in a peer's place. */
@NullMarked
package dev.rafthttp.cli.simulation;

import org.jspecify.annotations.NullMarked;
