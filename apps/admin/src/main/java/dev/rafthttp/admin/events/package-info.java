/** Events: what the API tells besides messages and status. */
@NullMarked
package dev.rafthttp.admin.events;

import org.jspecify.annotations.NullMarked;
