/** What the parts of one peer's link share, below {@code peer.dial}, {@code peer.send} and {@code peer.receive}. */
@NullMarked
package dev.rafthttp.internal.link;

import org.jspecify.annotations.NullMarked;
