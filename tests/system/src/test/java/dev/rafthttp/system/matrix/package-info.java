/** Pairwise tests of the transport's feature settings through the public API. */
@NullMarked
package dev.rafthttp.system.matrix;

import org.jspecify.annotations.NullMarked;
