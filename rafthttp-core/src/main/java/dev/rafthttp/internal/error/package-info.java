/** The causes of transport failures. Users see them as {@link dev.rafthttp.RaftTransportException}. */
@NullMarked
package dev.rafthttp.internal.error;

import org.jspecify.annotations.NullMarked;
