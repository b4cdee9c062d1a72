/** The options of peer TLS. */
@NullMarked
package dev.rafthttp.tls;

import org.jspecify.annotations.NullMarked;
