/** Tests of the MicroRaft adapter that need sidecars. */
@NullMarked
package dev.rafthttp.system.microraft;

import org.jspecify.annotations.NullMarked;
