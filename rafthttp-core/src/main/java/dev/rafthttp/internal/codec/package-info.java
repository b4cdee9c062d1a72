/** Encoders and decoders for the msgappv2 and message stream formats. This package uses no threads or I/O. */
@NullMarked
package dev.rafthttp.internal.codec;

import org.jspecify.annotations.NullMarked;
