/**
 * HTTP infrastructure shared by the sidecar and relay APIs: the server, authentication, and request and response
 * helpers.
 */
@NullMarked
package dev.rafthttp.admin.http;

import org.jspecify.annotations.NullMarked;
