@NullMarked
package dev.rafthttp.safety;

import org.jspecify.annotations.NullMarked;
