/** What both commands use to wait, and to stop. */
@NullMarked
package dev.rafthttp.kvstore.command;

import org.jspecify.annotations.NullMarked;
