/** A conformance suite for implementations of etcd's peer protocol, run as JUnit dynamic tests. */
@NullMarked
package dev.rafthttp.conformance;

import org.jspecify.annotations.NullMarked;
