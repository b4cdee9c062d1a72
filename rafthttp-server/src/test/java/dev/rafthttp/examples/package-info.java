/** Tests the snippets in the library guides. */
@NullMarked
package dev.rafthttp.examples;

import org.jspecify.annotations.NullMarked;
