/** The dashboard of a cluster whose members run in one process. */
@NullMarked
package dev.rafthttp.admin.dashboard;

import org.jspecify.annotations.NullMarked;
