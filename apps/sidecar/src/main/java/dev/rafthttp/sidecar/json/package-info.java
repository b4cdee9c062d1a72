/** Writes messages and documents as JSON, and messages as lines of text. */
@NullMarked
package dev.rafthttp.sidecar.json;

import org.jspecify.annotations.NullMarked;
