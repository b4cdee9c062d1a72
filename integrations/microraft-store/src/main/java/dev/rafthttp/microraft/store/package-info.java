/** Durable storage for MicroRaft replicas. Start with {@link dev.rafthttp.microraft.store.MemberStore}. */
@NullMarked
package dev.rafthttp.microraft.store;

import org.jspecify.annotations.NullMarked;
