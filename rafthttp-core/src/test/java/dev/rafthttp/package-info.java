/** Tests of the public API. */
@NullMarked
package dev.rafthttp;

import org.jspecify.annotations.NullMarked;
