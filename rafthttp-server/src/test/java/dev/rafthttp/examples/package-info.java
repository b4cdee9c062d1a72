/** The examples shown in README.md and docs/guides/library.md. */
@NullMarked
package dev.rafthttp.examples;

import org.jspecify.annotations.NullMarked;
