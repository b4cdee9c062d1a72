/**
 * An event loop that serves both the transport's ports and the application's ports on one selector thread, which avoids
 * a thread handoff for each message.
 */
@NullMarked
package dev.rafthttp.admin.eventloop;

import org.jspecify.annotations.NullMarked;
