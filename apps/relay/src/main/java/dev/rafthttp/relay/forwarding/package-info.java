/** Checks the requests to a frontend, except streams, and passes them on to the member behind it. */
@NullMarked
package dev.rafthttp.relay.forwarding;

import org.jspecify.annotations.NullMarked;
