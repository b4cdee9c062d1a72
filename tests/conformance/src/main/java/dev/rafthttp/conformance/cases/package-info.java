/** The rules of the protocol, each with what is sent, what must happen, and the script that does and checks it. */
@NullMarked
package dev.rafthttp.conformance.cases;

import org.jspecify.annotations.NullMarked;
