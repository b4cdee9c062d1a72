/** Computes the {@code problems} of {@code GET /v1/status}, which the command line and the dashboard display. */
@NullMarked
package dev.rafthttp.admin.diagnosis;

import org.jspecify.annotations.NullMarked;
