/** The code that README.md and docs/embedding.md show. */
@NullMarked
package dev.rafthttp.examples;

import org.jspecify.annotations.NullMarked;
