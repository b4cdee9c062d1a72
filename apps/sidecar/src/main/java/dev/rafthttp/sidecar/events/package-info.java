/** What the sidecar tells its operator: events, log lines and recurring failures. */
@NullMarked
package dev.rafthttp.sidecar.events;

import org.jspecify.annotations.NullMarked;
