/** Network tests with real proxies and packet-level WAN emulation. */
@NullMarked
package dev.rafthttp.network;

import org.jspecify.annotations.NullMarked;
