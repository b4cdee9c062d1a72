/** Tests that security settings are enforced on every endpoint. */
@NullMarked
package dev.rafthttp.system.security;

import org.jspecify.annotations.NullMarked;
