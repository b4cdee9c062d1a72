package dev.rafthttp.cli.options;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Provides the value of an option that is not on the command line. For {@code --listen-node}, that is the environment
 * variable {@code RAFTHTTP_LISTEN_NODE}, or else {@code listen-node} in the configuration file. As in etcd, an empty
 * variable counts as unset.
 */
final class Settings implements IDefaultValueProvider {
    private static final String PREFIX = "RAFTHTTP_";

    /** The launcher reads the first, and the benchmark's logback.xml the second. */
    private static final Set<String> OTHER_VARIABLES = Set.of("RAFTHTTP_JAVA_OPTS", "RAFTHTTP_LOG_LEVEL");

    private final Map<String, String> environment;
    private final ConfigFile file;

    /** Reads the configuration file that the command line or the environment names. */
    static Settings of(List<String> words, Map<String, String> environment) {
        return new Settings(environment, ConfigFile.find(words, environment));
    }

    private Settings(Map<String, String> environment, ConfigFile file) {
        this.environment = environment;
        this.file = file;
    }

    @Override
    public @Nullable String defaultValue(ArgSpec argument) {
        if (!(argument instanceof OptionSpec option) || option.usageHelp() || option.versionHelp()) {
            return null;
        }
        String value = variable(environment, key(option));
        return value != null ? value : file.value(key(option));
    }

    /** The value of an option in the environment; null if it is unset. */
    static @Nullable String variable(Map<String, String> environment, String key) {
        String value = environment.get(variableName(key));
        return value == null || value.isEmpty() ? null : value;
    }

    /** Rejects unknown keys in the file. Only warns of unknown variables, which may be meant for another command. */
    void check(CommandSpec command, Consumer<String> warnings) {
        Set<String> keys = command.options().stream().map(Settings::key).collect(Collectors.toSet());
        file.checkKeys(keys);
        Set<String> known = keys.stream().map(Settings::variableName).collect(Collectors.toSet());
        new TreeMap<>(environment).forEach((name, value) -> {
            if (name.startsWith(PREFIX)
                    && !value.isEmpty()
                    && !known.contains(name)
                    && !OTHER_VARIABLES.contains(name)) {
                warnings.accept(
                        "ignoring the environment variable " + name + ", which is not an option of this command");
            }
        });
    }

    private static String key(OptionSpec option) {
        return option.longestName().substring("--".length());
    }

    private static String variableName(String key) {
        return PREFIX + key.replace('-', '_').toUpperCase(Locale.ROOT);
    }
}
