/** The extension point of the sidecar and the relay (ADR 24). Internal: it may change in any release. */
@NullMarked
package dev.rafthttp.admin.extension;

import org.jspecify.annotations.NullMarked;
