/** {@code rafthttp decode}: prints the messages of a captured stream. */
@NullMarked
package dev.rafthttp.cli.decode;

import org.jspecify.annotations.NullMarked;
