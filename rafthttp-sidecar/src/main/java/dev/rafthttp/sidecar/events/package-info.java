/** Snapshot events and log lines, for the sidecar's operator. */
@NullMarked
package dev.rafthttp.sidecar.events;

import org.jspecify.annotations.NullMarked;
