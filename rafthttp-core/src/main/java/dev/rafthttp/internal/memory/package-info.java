/** The memory budget that bounds everything that traffic can grow. See docs/adr/0004. */
@NullMarked
package dev.rafthttp.internal.memory;

import org.jspecify.annotations.NullMarked;
