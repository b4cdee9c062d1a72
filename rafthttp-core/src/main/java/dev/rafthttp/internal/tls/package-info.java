/** Reads, checks and reloads the files of peer TLS. */
@NullMarked
package dev.rafthttp.internal.tls;

import org.jspecify.annotations.NullMarked;
