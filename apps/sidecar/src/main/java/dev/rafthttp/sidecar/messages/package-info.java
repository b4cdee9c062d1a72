/** Message flow between the node and its peers. */
@NullMarked
package dev.rafthttp.sidecar.messages;

import org.jspecify.annotations.NullMarked;
