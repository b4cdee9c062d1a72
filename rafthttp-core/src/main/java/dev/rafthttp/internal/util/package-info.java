/** Time, executors, limits for logging and other small tools, which know nothing of the transport. */
@NullMarked
package dev.rafthttp.internal.util;

import org.jspecify.annotations.NullMarked;
