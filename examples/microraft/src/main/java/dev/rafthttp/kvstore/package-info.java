/**
 * An example replicated key-value store built on MicroRaft. It runs as a single-process demo or as a node behind a
 * sidecar.
 */
@NullMarked
package dev.rafthttp.kvstore;

import org.jspecify.annotations.NullMarked;
