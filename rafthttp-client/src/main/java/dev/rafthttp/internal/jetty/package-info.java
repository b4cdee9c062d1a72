/**
 * The threads, buffers and endpoints that Jetty's clients and servers share. They are in this module because the core
 * does not depend on Jetty, and the server depends on the client.
 */
@NullMarked
package dev.rafthttp.internal.jetty;

import org.jspecify.annotations.NullMarked;
