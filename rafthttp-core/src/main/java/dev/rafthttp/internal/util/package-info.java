/** General utilities: clocks, executors and log rate limiting. */
@NullMarked
package dev.rafthttp.internal.util;

import org.jspecify.annotations.NullMarked;
