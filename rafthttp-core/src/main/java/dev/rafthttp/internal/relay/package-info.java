/** Extension points that let a relay couple the streams of two transports. */
@NullMarked
package dev.rafthttp.internal.relay;

import org.jspecify.annotations.NullMarked;
