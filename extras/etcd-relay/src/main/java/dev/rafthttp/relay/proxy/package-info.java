/** The proxies that represent each member to its peers, and the links between them. */
@NullMarked
package dev.rafthttp.relay.proxy;

import org.jspecify.annotations.NullMarked;
