/** Infrastructure shared by all commands: option parsing and validation, error reporting, and logging. */
@NullMarked
package dev.rafthttp.cli.options;

import org.jspecify.annotations.NullMarked;
