/** Decodes captured peer traffic offline. */
@NullMarked
package dev.rafthttp.internal.capture;

import org.jspecify.annotations.NullMarked;
