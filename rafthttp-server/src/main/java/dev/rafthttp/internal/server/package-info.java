/** The peer servlets and their embedded server. */
@NullMarked
package dev.rafthttp.internal.server;

import org.jspecify.annotations.NullMarked;
