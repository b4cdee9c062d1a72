/** The names in certificates. Separate from {@code tls}, because public classes use it. */
@NullMarked
package dev.rafthttp.internal.certificate;

import org.jspecify.annotations.NullMarked;
