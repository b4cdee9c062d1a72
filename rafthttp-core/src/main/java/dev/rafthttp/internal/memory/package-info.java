/** The memory budget, which bounds all memory that grows with traffic. See docs/adr/0004. */
@NullMarked
package dev.rafthttp.internal.memory;

import org.jspecify.annotations.NullMarked;
