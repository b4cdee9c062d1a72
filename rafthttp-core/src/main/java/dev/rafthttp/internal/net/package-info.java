/** Parsing and validation of URLs. */
@NullMarked
package dev.rafthttp.internal.net;

import org.jspecify.annotations.NullMarked;
