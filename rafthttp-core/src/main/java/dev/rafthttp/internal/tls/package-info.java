/** Loads, validates and reloads the peer TLS files. */
@NullMarked
package dev.rafthttp.internal.tls;

import org.jspecify.annotations.NullMarked;
