/** The configuration of a sidecar or relay: limits, directories, URLs, and how values are parsed and validated. */
@NullMarked
package dev.rafthttp.admin.config;

import org.jspecify.annotations.NullMarked;
