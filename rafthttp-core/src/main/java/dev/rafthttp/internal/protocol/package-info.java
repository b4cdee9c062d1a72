/** The rules of the wire: names, refusals, and the checks of requests and messages. */
@NullMarked
package dev.rafthttp.internal.protocol;

import org.jspecify.annotations.NullMarked;
