/** What is on the wire: the headers, records and rules of the peer protocol. */
@NullMarked
package dev.rafthttp.internal.protocol;

import org.jspecify.annotations.NullMarked;
