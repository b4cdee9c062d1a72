/** {@code rafthttp decode}: prints the messages of a captured stream. */
@NullMarked
package dev.rafthttp.sidecar.decode;

import org.jspecify.annotations.NullMarked;
