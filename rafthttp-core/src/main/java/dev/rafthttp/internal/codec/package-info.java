/** The two formats of streams, msgappv2 and message. Converts between bytes and {@code raftpb.Message}, without threads or I/O. */
@NullMarked
package dev.rafthttp.internal.codec;

import org.jspecify.annotations.NullMarked;
