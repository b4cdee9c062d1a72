/** Decodes captured peer traffic offline. */
@NullMarked
package dev.rafthttp.capture;

import org.jspecify.annotations.NullMarked;
