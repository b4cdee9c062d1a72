/** What client and server share: threads, and the reading of bodies. */
@NullMarked
package dev.rafthttp.internal.jetty;

import org.jspecify.annotations.NullMarked;
