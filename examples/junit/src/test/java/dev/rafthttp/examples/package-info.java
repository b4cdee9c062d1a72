/** Example tests for docs/guides/testing-with-faults.md. */
@NullMarked
package dev.rafthttp.examples;

import org.jspecify.annotations.NullMarked;
