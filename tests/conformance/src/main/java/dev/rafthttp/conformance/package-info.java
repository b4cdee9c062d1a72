/** The command {@code rafthttp-conformance}: tries an implementation of etcd's peer protocol, and prints what it does. */
@NullMarked
package dev.rafthttp.conformance;

import org.jspecify.annotations.NullMarked;
