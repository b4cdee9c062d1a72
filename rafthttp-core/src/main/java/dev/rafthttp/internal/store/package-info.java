/** The lock of a folder. */
@NullMarked
package dev.rafthttp.internal.store;

import org.jspecify.annotations.NullMarked;
