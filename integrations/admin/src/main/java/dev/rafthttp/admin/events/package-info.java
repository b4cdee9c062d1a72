/** The event log and its server-sent events endpoint. */
@NullMarked
package dev.rafthttp.admin.events;

import org.jspecify.annotations.NullMarked;
