/** Events: what the API tells besides messages and status. */
@NullMarked
package dev.rafthttp.sidecar.events;

import org.jspecify.annotations.NullMarked;
