/** The nemesis, which aims fault rules at a cluster's leader and followers. */
@NullMarked
package dev.rafthttp.admin.nemesis;

import org.jspecify.annotations.NullMarked;
