/** One scenario over all pairs of feature settings, on the public API. */
@NullMarked
package dev.rafthttp.system.matrix;

import org.jspecify.annotations.NullMarked;
