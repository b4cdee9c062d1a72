/** The conformance test cases, grouped by protocol feature. */
@NullMarked
package dev.rafthttp.conformance.cases;

import org.jspecify.annotations.NullMarked;
