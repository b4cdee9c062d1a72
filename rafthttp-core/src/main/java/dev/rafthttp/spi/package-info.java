/** Extension points: snapshot storage, compression and listeners. */
@NullMarked
package dev.rafthttp.spi;

import org.jspecify.annotations.NullMarked;
