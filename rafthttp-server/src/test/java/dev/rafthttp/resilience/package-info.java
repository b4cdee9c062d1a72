/** Tests with failing networks, peers and callbacks. */
@NullMarked
package dev.rafthttp.resilience;

import org.jspecify.annotations.NullMarked;
