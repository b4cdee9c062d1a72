/** Breaks the clusters of the compose files, one fault at a time, and checks that no acknowledged write is lost. */
@NullMarked
package dev.rafthttp.chaos;

import org.jspecify.annotations.NullMarked;
