@NullMarked
package dev.rafthttp.sidecar.verify;

import org.jspecify.annotations.NullMarked;
