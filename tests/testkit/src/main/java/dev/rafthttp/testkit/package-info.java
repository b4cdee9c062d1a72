/** What the tests of all modules share. Depends on no other module, so that every module can use it. */
@NullMarked
package dev.rafthttp.testkit;

import org.jspecify.annotations.NullMarked;
