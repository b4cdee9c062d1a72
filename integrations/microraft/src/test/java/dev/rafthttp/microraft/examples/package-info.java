/** The example program for docs/guides/microraft.md. */
@NullMarked
package dev.rafthttp.microraft.examples;

import org.jspecify.annotations.NullMarked;
