/** Traces: messages that passed, kept in files, and what can be done with them later. */
@NullMarked
package dev.rafthttp.cli.trace;

import org.jspecify.annotations.NullMarked;
