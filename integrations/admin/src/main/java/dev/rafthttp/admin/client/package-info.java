/** An HTTP client for the API of a sidecar or relay. */
@NullMarked
package dev.rafthttp.admin.client;

import org.jspecify.annotations.NullMarked;
