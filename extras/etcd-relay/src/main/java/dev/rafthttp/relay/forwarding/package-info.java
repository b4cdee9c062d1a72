/** Classifies frontend requests, and forwards non-Raft requests to the proxied member. */
@NullMarked
package dev.rafthttp.relay.forwarding;

import org.jspecify.annotations.NullMarked;
