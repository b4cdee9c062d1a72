package dev.rafthttp.cli.options;

import java.util.List;

/**
 * Commands that are run as {@code rafthttp GROUP COMMAND}.
 *
 * @param commands in the order in which the help lists them
 */
public record CommandGroup(String name, String description, List<?> commands) {}
