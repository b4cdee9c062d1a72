/** What docs/guides/testing-with-faults.md shows. */
@NullMarked
package dev.rafthttp.examples;

import org.jspecify.annotations.NullMarked;
