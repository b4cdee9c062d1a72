/** Member proxies: what one member sees in place of the others, and the way between them. */
@NullMarked
package dev.rafthttp.relay.proxy;

import org.jspecify.annotations.NullMarked;
