/** The tap shows the messages that pass through a sidecar or relay: the API, and the command {@code rafthttp tap}. */
@NullMarked
package dev.rafthttp.admin.tap;

import org.jspecify.annotations.NullMarked;
