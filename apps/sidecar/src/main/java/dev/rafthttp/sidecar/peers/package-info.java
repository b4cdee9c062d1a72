/** Management of peers and removed members. */
@NullMarked
package dev.rafthttp.sidecar.peers;

import org.jspecify.annotations.NullMarked;
