/** The nemesis, which aims fault rules at a cluster's leader and followers. */
@NullMarked
package dev.rafthttp.nemesis.run;

import org.jspecify.annotations.NullMarked;
