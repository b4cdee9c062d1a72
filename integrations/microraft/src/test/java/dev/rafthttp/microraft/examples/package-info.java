/** The program that docs/guides/microraft.md shows. */
@NullMarked
package dev.rafthttp.microraft.examples;

import org.jspecify.annotations.NullMarked;
