/**
 * Computes the {@code problems} field of the {@code GET /v1/status} response, which is displayed by the CLI and the
 * dashboard.
 */
@NullMarked
package dev.rafthttp.admin.diagnosis;

import org.jspecify.annotations.NullMarked;
