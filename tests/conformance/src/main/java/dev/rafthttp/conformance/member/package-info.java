/** The implementation under test, as a process, and everything around it that the suite simulates. */
@NullMarked
package dev.rafthttp.conformance.member;

import org.jspecify.annotations.NullMarked;
