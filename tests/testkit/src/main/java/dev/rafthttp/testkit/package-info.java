/** Test utilities shared by all modules. This module has no dependencies on the others, so any of them can use it. */
@NullMarked
package dev.rafthttp.testkit;

import org.jspecify.annotations.NullMarked;
