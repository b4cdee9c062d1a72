/** Wrappers of an application's callback and snapshot sources. They run the callback on its own executor, and detect mistakes. */
@NullMarked
package dev.rafthttp.internal.callback;

import org.jspecify.annotations.NullMarked;
