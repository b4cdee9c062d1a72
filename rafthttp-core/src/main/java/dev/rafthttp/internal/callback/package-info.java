/** Decorators of an application's callback, which run it on its own executor and detect its mistakes. */
@NullMarked
package dev.rafthttp.internal.callback;

import org.jspecify.annotations.NullMarked;
