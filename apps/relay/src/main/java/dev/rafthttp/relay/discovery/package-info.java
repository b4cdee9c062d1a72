/** What a relay asks its targets and the other relays, to learn who the members are and where it reaches them. */
@NullMarked
package dev.rafthttp.relay.discovery;

import org.jspecify.annotations.NullMarked;
