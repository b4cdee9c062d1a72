/** {@code rafthttp decode}: prints the messages in a captured stream or snapshot. */
@NullMarked
package dev.rafthttp.cli.decode;

import org.jspecify.annotations.NullMarked;
