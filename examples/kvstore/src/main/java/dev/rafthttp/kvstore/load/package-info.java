/** Clients that write, and check that the store keeps what it acknowledged. */
@NullMarked
package dev.rafthttp.kvstore.load;

import org.jspecify.annotations.NullMarked;
