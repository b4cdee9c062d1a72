/** A transport's validated options. */
@NullMarked
package dev.rafthttp.internal.config;

import org.jspecify.annotations.NullMarked;
