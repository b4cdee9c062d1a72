/** Black-box tests for the distribution. */
@NullMarked
package dev.rafthttp.system.dist;

import org.jspecify.annotations.NullMarked;
