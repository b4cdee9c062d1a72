/** A Java Raft follower that can join an etcd cluster. */
@NullMarked
package dev.rafthttp.interop.follower;

import org.jspecify.annotations.NullMarked;
