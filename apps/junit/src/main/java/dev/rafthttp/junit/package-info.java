/** For tests of programs that use Raft: a relay between the members, which breaks links and checks that Raft held. */
@NullMarked
package dev.rafthttp.junit;

import org.jspecify.annotations.NullMarked;
