/** The security settings, on every way in. */
@NullMarked
package dev.rafthttp.system.security;

import org.jspecify.annotations.NullMarked;
