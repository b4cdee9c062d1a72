/** The servlets, and the server that runs them. */
@NullMarked
package dev.rafthttp.internal.server;

import org.jspecify.annotations.NullMarked;
