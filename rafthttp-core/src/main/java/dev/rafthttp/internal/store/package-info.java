/** The lock of a directory. */
@NullMarked
package dev.rafthttp.internal.store;

import org.jspecify.annotations.NullMarked;
