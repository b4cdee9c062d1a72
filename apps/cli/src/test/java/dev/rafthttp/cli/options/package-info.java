@NullMarked
package dev.rafthttp.cli.options;

import org.jspecify.annotations.NullMarked;
