/** Files that keep changes made through the API. */
@NullMarked
package dev.rafthttp.sidecar.state;

import org.jspecify.annotations.NullMarked;
