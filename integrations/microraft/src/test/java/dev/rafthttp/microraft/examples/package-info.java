/** The program that docs/choosing.md shows. */
@NullMarked
package dev.rafthttp.microraft.examples;

import org.jspecify.annotations.NullMarked;
