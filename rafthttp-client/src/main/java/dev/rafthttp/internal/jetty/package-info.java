/** Threading, TLS and body-reading support shared by the client and server. */
@NullMarked
package dev.rafthttp.internal.jetty;

import org.jspecify.annotations.NullMarked;
