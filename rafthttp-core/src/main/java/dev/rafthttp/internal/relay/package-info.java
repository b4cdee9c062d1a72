/** What a relay plugs in, to tie the streams of one transport to those of another. A Raft node needs none of it. */
@NullMarked
package dev.rafthttp.internal.relay;

import org.jspecify.annotations.NullMarked;
