/** Tests any implementation of etcd's peer protocol, rule by rule, as JUnit dynamic tests. */
@NullMarked
package dev.rafthttp.conformance;

import org.jspecify.annotations.NullMarked;
