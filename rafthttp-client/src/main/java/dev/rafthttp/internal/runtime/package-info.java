/** The threads, buffers and endpoints that a transport's client and server share. */
@NullMarked
package dev.rafthttp.internal.runtime;

import org.jspecify.annotations.NullMarked;
