/** Compression of streams and snapshots with zstd. */
@NullMarked
package dev.rafthttp.zstd;

import org.jspecify.annotations.NullMarked;
