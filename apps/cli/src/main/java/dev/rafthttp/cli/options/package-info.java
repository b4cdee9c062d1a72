/**
 * What all commands share: common options, where their values come from, how they are checked, how errors are
 * reported, and the log.
 */
@NullMarked
package dev.rafthttp.cli.options;

import org.jspecify.annotations.NullMarked;
