@NullMarked
package dev.rafthttp.metrics.export;

import org.jspecify.annotations.NullMarked;
