/** Example tests for docs/guides/fault-testing.md. */
@NullMarked
package dev.rafthttp.examples;

import org.jspecify.annotations.NullMarked;
