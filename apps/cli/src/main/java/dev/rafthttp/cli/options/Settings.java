package dev.rafthttp.cli.options;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Finds the value of an option that is not on the command line. For {@code --listen-node}, it is the value of the
 * environment variable {@code RAFTHTTP_LISTEN_NODE} or, if that is not set, of {@code listen-node} in the file. As with
 * etcd, an empty variable counts as not set.
 */
final class Settings implements IDefaultValueProvider {
    private static final String PREFIX = "RAFTHTTP_";

    /**
     * Variables that are known, but are not options: bin/rafthttp reads the first, and logback.xml of rafthttp-bench
     * the second.
     */
    private static final Set<String> NO_OPTIONS = Set.of("RAFTHTTP_JAVA_OPTS", "RAFTHTTP_LOG_LEVEL");

    private final Map<String, String> environment;
    private final ConfigFile file;

    Settings(Map<String, String> environment, ConfigFile file) {
        this.environment = environment;
        this.file = file;
    }

    @Override
    public @Nullable String defaultValue(ArgSpec arg) {
        if (!(arg instanceof OptionSpec option) || option.usageHelp() || option.versionHelp()) {
            return null;
        }
        String key = key(option);
        String value = value(environment, key);
        return value != null ? value : file.value(key);
    }

    /** The value of an option in the environment; null if it is not set there. */
    static @Nullable String value(Map<String, String> environment, String key) {
        String value = environment.get(variable(key));
        return value == null || value.isEmpty() ? null : value;
    }

    /**
     * One warning for each environment variable that has this project's prefix, but is not an option of the command.
     */
    List<String> warnings(CommandSpec command) {
        Set<String> known =
                command.options().stream().map(option -> variable(key(option))).collect(Collectors.toSet());
        return new TreeMap<>(environment)
                .entrySet().stream()
                        .filter(variable -> variable.getKey().startsWith(PREFIX)
                                && !variable.getValue().isEmpty()
                                && !known.contains(variable.getKey())
                                && !NO_OPTIONS.contains(variable.getKey()))
                        .map(variable ->
                                "the environment variable " + variable.getKey() + " has no effect: there is no --"
                                        + option(variable.getKey())
                                        + Spelling.suggestion(variable.getKey(), PREFIX, known))
                        .toList();
    }

    /** The option as a key of the file: without its dashes. */
    static String key(OptionSpec option) {
        return option.longestName().replaceFirst("^--", "");
    }

    private static String variable(String key) {
        return PREFIX + key.replace('-', '_').toUpperCase(Locale.ROOT);
    }

    private static String option(String variable) {
        return variable.substring(PREFIX.length()).replace('_', '-').toLowerCase(Locale.ROOT);
    }
}
