/** The code that README.md and docs/guides/library.md show. */
@NullMarked
package dev.rafthttp.examples;

import org.jspecify.annotations.NullMarked;
