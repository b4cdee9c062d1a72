/** Installs fault injection, the safety checker and the nemesis in a sidecar, a relay or a test cluster. */
@NullMarked
package dev.rafthttp.nemesis;

import org.jspecify.annotations.NullMarked;
