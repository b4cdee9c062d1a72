/** A write load generator that verifies that no acknowledged write is lost. */
@NullMarked
package dev.rafthttp.kvstore.load;

import org.jspecify.annotations.NullMarked;
