/** Sidecar and relay settings, and parsers for their values. */
@NullMarked
package dev.rafthttp.admin.config;

import org.jspecify.annotations.NullMarked;
