/** What has passed a relay, counted by direction. */
@NullMarked
package dev.rafthttp.sidecar.relay.traffic;

import org.jspecify.annotations.NullMarked;
