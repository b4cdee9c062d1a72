/** Rate-limited logging, with the text that it prints for values and failures. */
@NullMarked
package dev.rafthttp.internal.log;

import org.jspecify.annotations.NullMarked;
