/**
 * Shows who leads, who lags and why, for an embedded transport. Start with {@link dev.rafthttp.dashboard.Dashboard}.
 */
@NullMarked
package dev.rafthttp.dashboard;

import org.jspecify.annotations.NullMarked;
