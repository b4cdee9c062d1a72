/** Leads from the public types to their internal interfaces. The library itself does not depend on this package. */
@NullMarked
package dev.rafthttp.internal.access;

import org.jspecify.annotations.NullMarked;
