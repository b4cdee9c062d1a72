/** Bytes of the protocol, written and read without any code of the implementations that are tested. */
@NullMarked
package dev.rafthttp.conformance.wire;

import org.jspecify.annotations.NullMarked;
