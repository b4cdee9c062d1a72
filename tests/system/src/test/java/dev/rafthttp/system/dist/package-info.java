/** The distribution, from the outside. */
@NullMarked
package dev.rafthttp.system.dist;

import org.jspecify.annotations.NullMarked;
