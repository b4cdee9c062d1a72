/** Makes the messages that are sent over a link, and sends them at different rates. */
@NullMarked
package dev.rafthttp.bench.load;

import org.jspecify.annotations.NullMarked;
