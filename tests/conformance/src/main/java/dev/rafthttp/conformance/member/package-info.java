/** Runs the implementation under test and simulates the rest of its cluster. */
@NullMarked
package dev.rafthttp.conformance.member;

import org.jspecify.annotations.NullMarked;
