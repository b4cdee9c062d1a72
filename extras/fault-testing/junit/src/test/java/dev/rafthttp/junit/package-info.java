@NullMarked
package dev.rafthttp.junit;

import org.jspecify.annotations.NullMarked;
