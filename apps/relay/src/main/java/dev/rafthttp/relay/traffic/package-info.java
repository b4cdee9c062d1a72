/** What has passed a relay, counted by direction. */
@NullMarked
package dev.rafthttp.relay.traffic;

import org.jspecify.annotations.NullMarked;
