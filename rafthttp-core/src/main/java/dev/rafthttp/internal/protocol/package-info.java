/** Wire protocol constants, error responses and message validation. */
@NullMarked
package dev.rafthttp.internal.protocol;

import org.jspecify.annotations.NullMarked;
