/** {@code rafthttp tap}: prints the messages that pass through a running sidecar or relay. */
@NullMarked
package dev.rafthttp.cli.tap;

import org.jspecify.annotations.NullMarked;
