/** Extension points with which a relay couples the streams of two transports. */
@NullMarked
package dev.rafthttp.internal.relay;

import org.jspecify.annotations.NullMarked;
