/** Runs an application's callback on its executor, detects misuse, and contains the failures of snapshot sources. */
@NullMarked
package dev.rafthttp.internal.callback;

import org.jspecify.annotations.NullMarked;
