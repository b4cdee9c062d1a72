/** Runs tasks: in mailboxes, on executors and at scheduled times. */
@NullMarked
package dev.rafthttp.internal.concurrent;

import org.jspecify.annotations.NullMarked;
