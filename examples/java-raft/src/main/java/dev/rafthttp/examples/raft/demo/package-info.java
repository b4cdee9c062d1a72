/** Runs three members as child processes. A node of your own needs nothing from this package. */
@NullMarked
package dev.rafthttp.examples.raft.demo;

import org.jspecify.annotations.NullMarked;
