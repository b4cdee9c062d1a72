/** Test utilities shared by all modules. This module does not depend on any other module of the project. */
@NullMarked
package dev.rafthttp.testkit;

import org.jspecify.annotations.NullMarked;
