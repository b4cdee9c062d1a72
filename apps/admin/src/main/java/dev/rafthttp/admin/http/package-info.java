/**
 * The parts that the HTTP APIs of sidecar and relay share: the server, the token, and how requests are read and responses are
 * written.
 */
@NullMarked
package dev.rafthttp.admin.http;

import org.jspecify.annotations.NullMarked;
