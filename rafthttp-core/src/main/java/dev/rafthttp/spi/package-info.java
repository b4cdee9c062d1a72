/** What an integrator implements or plugs in: the storage of snapshots, and listeners for metrics and events. */
@NullMarked
package dev.rafthttp.spi;

import org.jspecify.annotations.NullMarked;
