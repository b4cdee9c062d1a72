/** Interoperability tests against real etcd members, with and without relays. */
@NullMarked
package dev.rafthttp.interop;

import org.jspecify.annotations.NullMarked;
