/** The examples shown in the library tutorial and guides. */
@NullMarked
package dev.rafthttp.examples;

import org.jspecify.annotations.NullMarked;
