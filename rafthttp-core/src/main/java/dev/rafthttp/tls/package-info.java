/** TLS settings for peer connections. */
@NullMarked
package dev.rafthttp.tls;

import org.jspecify.annotations.NullMarked;
