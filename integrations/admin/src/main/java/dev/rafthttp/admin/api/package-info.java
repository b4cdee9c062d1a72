/** Assembles the parts of the HTTP API that a sidecar and a relay share. */
@NullMarked
package dev.rafthttp.admin.api;

import org.jspecify.annotations.NullMarked;
