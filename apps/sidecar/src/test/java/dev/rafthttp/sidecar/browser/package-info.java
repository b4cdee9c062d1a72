@NullMarked
package dev.rafthttp.sidecar.browser;

import org.jspecify.annotations.NullMarked;
