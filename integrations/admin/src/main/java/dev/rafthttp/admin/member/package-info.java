/** The listeners of one member's transport, in a sidecar or in an application. */
@NullMarked
package dev.rafthttp.admin.member;

import org.jspecify.annotations.NullMarked;
