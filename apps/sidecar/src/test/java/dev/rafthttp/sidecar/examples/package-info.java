/** Programs that the pages show. */
@NullMarked
package dev.rafthttp.sidecar.examples;

import org.jspecify.annotations.NullMarked;
