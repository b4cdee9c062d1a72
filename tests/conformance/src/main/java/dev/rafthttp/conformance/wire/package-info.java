/** Encodes and decodes the wire protocol independently of the implementations under test. */
@NullMarked
package dev.rafthttp.conformance.wire;

import org.jspecify.annotations.NullMarked;
