/** Parts of an HTTP server that do not depend on the peer protocol, and that the applications' servers use too. */
@NullMarked
package dev.rafthttp.internal.http;

import org.jspecify.annotations.NullMarked;
