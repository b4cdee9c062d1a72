/** The events that are not part of the API, and the delivery of all events to a transport's listeners. */
@NullMarked
package dev.rafthttp.internal.events;

import org.jspecify.annotations.NullMarked;
