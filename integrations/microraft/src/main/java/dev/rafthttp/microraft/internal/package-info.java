/** What the adapter shares with {@code rafthttp-microraft-store}, on which it does not depend. Not API. */
@NullMarked
package dev.rafthttp.microraft.internal;

import org.jspecify.annotations.NullMarked;
