package dev.rafthttp.cli.options;

import dev.rafthttp.internal.net.PeerUrls;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Supplies values for options that are absent from the command line. For example, {@code --listen-node} falls back to
 * the {@code RAFTHTTP_LISTEN_NODE} environment variable, then to {@code listen-node} in the config file. As in etcd, an
 * empty variable is treated as unset.
 *
 * <p>A command that has {@code --node} often runs in a sidecar's or relay's container, and inherits its settings.
 */
final class Settings implements IDefaultValueProvider {
    private static final String PREFIX = "RAFTHTTP_";
    private static final String NODE = "node";
    private static final String LISTEN_NODE = "listen-node";

    /**
     * Environment variables that do not correspond to an option. They are used by the launcher scripts and by the
     * benchmark's logback.xml.
     */
    private static final Set<String> OTHER_VARIABLES =
            Set.of("RAFTHTTP_JAVA_OPTS", "RAFTHTTP_LOG_LEVEL", Commands.LAUNCHER_COMMANDS);

    private final Map<String, String> environment;
    private final ConfigFile file;

    /** Creates the settings, reading the config file if one is specified. */
    static Settings of(List<String> words, Map<String, String> environment) {
        return new Settings(environment, ConfigFile.find(words, environment));
    }

    private Settings(Map<String, String> environment, ConfigFile file) {
        this.environment = environment;
        this.file = file;
    }

    @Override
    public @Nullable String defaultValue(ArgSpec argument) {
        if (!(argument instanceof OptionSpec option)
                || option.usageHelp()
                || option.versionHelp()
                || isDryRun(option)) {
            return null;
        }
        String value = valueOf(key(option));
        if (value != null || !key(option).equals(NODE)) {
            return value;
        }
        String listener = valueOf(LISTEN_NODE);
        return listener == null ? null : PeerUrls.withLoopbackForWildcard(listener);
    }

    private @Nullable String valueOf(String key) {
        String value = variable(environment, key);
        return value != null ? value : file.value(key);
    }

    /** Returns the value of an option's environment variable, or null if it is unset or empty. */
    static @Nullable String variable(Map<String, String> environment, String key) {
        String value = environment.get(variableName(key));
        return value == null || value.isEmpty() ? null : value;
    }

    /**
     * Rejects unknown config file keys. Unknown environment variables only cause a warning, because they may be meant
     * for another command. A command that has {@code --node} accepts the settings of all commands.
     */
    void check(CommandSpec command, Supplier<Collection<CommandLine>> allCommands, Consumer<String> warnings) {
        Stream<CommandSpec> owners = command.findOption("--" + NODE) == null
                ? Stream.of(command)
                : allCommands.get().stream().map(CommandLine::getCommandSpec);
        Set<String> keys = owners.flatMap(owner -> owner.options().stream())
                .filter(option -> !isDryRun(option))
                .map(Settings::key)
                .collect(Collectors.toSet());
        file.checkKeys(keys);
        Set<String> known = keys.stream().map(Settings::variableName).collect(Collectors.toSet());
        new TreeMap<>(environment).forEach((name, value) -> {
            if (name.startsWith(PREFIX)
                    && !value.isEmpty()
                    && !known.contains(name)
                    && !OTHER_VARIABLES.contains(name)) {
                warnings.accept("ignoring unrecognized environment variable " + name);
            }
        });
    }

    /** Only the command line may ask for a dry run. Otherwise a forgotten setting would keep a service from running. */
    private static boolean isDryRun(OptionSpec option) {
        return option.longestName().equals(ServiceCommand.CHECK_CONFIG);
    }

    private static String key(OptionSpec option) {
        return option.longestName().substring("--".length());
    }

    private static String variableName(String key) {
        return PREFIX + key.replace('-', '_').toUpperCase(Locale.ROOT);
    }
}
