/** The tap API, which streams the messages that pass through a sidecar or relay to {@code rafthttp tap}. */
@NullMarked
package dev.rafthttp.admin.tap;

import org.jspecify.annotations.NullMarked;
