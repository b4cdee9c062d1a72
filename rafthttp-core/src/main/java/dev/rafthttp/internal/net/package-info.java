/** Parses and validates network addresses. */
@NullMarked
package dev.rafthttp.internal.net;

import org.jspecify.annotations.NullMarked;
