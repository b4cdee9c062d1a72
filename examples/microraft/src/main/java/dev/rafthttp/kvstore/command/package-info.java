/** Shutdown and error handling shared by both commands. */
@NullMarked
package dev.rafthttp.kvstore.command;

import org.jspecify.annotations.NullMarked;
