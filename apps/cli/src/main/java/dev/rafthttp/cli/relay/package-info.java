/** {@code rafthttp relay}: its options and their validation. */
@NullMarked
package dev.rafthttp.cli.relay;

import org.jspecify.annotations.NullMarked;
