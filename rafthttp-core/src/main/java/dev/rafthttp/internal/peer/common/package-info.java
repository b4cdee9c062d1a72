/** What dialing, sending and receiving share: the environment, identities and the terms of a stream. */
@NullMarked
package dev.rafthttp.internal.peer.common;

import org.jspecify.annotations.NullMarked;
