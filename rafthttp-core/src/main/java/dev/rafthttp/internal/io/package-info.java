/** Bounded, durable I/O on files and buffers. */
@NullMarked
package dev.rafthttp.internal.io;

import org.jspecify.annotations.NullMarked;
