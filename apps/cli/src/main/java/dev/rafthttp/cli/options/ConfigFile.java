package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.ValidationErrors;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * The YAML file of {@code --config-file}: options without their dashes, each with a value or a list of values.
 * Immutable.
 */
final class ConfigFile {
    /** No file. */
    static final ConfigFile NONE = new ConfigFile("", Map.of(), Map.of());

    static final String OPTION = "--config-file";

    private final String name;
    private final Map<String, String> values;

    /** The line of each key, also of a key without a value. */
    private final Map<String, Integer> lines;

    private ConfigFile(String name, Map<String, String> values, Map<String, Integer> lines) {
        this.name = name;
        this.values = values;
        this.lines = lines;
    }

    /**
     * Reads the file that the command line or the environment names; {@link #NONE} if they name none.
     *
     * @param errors gets what is wrong with it
     */
    static ConfigFile ofCommandLine(String[] args, Map<String, String> environment, ValidationErrors errors) {
        String name = Settings.value(environment, OPTION.substring(2));
        for (int i = 0; i < args.length; i++) {
            if (args[i].startsWith(OPTION + "=")) {
                name = args[i].substring(OPTION.length() + 1);
            } else if (args[i].equals(OPTION) && i + 1 < args.length) {
                name = args[i + 1];
            }
        }
        return name == null ? NONE : read(name, errors);
    }

    /**
     * Reads a file. Its values are text, as written there, because a type would change some: 1.10 would become 1.1, and
     * 010 would become 8.
     *
     * @param errors gets what is wrong with it. If it is not YAML, the result is {@link #NONE}.
     */
    static ConfigFile read(String name, ValidationErrors errors) {
        try (Reader reader = Files.newBufferedReader(Path.of(name))) {
            return parse(name, reader, errors);
        } catch (IOException | InvalidPathException e) {
            errors.add(OPTION, name, "a file that can be read, not " + e);
            return NONE;
        }
    }

    /** Reads what a file holds; its name is for the errors. */
    static ConfigFile parse(String name, Reader reader, ValidationErrors errors) {
        Node content;
        try {
            content = new Yaml().compose(reader);
        } catch (MarkedYAMLException e) {
            int line = e.getProblemMark() == null ? 1 : e.getProblemMark().getLine() + 1;
            errors.add(OPTION, name, "a YAML file, not one with a line " + line + " where " + e.getProblem());
            return NONE;
        } catch (YAMLException e) {
            errors.add(
                    OPTION,
                    name,
                    "a YAML file, not one where "
                            + String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
            return NONE;
        }
        if (content == null) {
            return NONE;
        }
        if (!(content instanceof MappingNode map)) {
            errors.add(OPTION, name, "a YAML file of \"option: value\" lines");
            return NONE;
        }
        ConfigFile file = new ConfigFile(name, new LinkedHashMap<>(), new LinkedHashMap<>());
        map.getValue().forEach(each -> file.take(each.getKeyNode(), each.getValueNode(), errors));
        return file;
    }

    private void take(Node keyNode, Node valueNode, ValidationErrors errors) {
        if (!(keyNode instanceof ScalarNode scalar)) {
            errors.add(OPTION, name, "options as keys, but line " + line(keyNode) + " has a list or a map as a key");
            return;
        }
        String key = scalar.getValue();
        Integer before = lines.putIfAbsent(key, line(keyNode));
        if (before != null) {
            errors.add(
                    OPTION,
                    name,
                    "each key once, but line " + line(keyNode) + " has " + key + " again, after line " + before);
            return;
        }
        List<Node> parts = valueNode instanceof SequenceNode list ? list.getValue() : List.of(valueNode);
        List<String> texts = new ArrayList<>();
        for (Node part : parts) {
            if (!(part instanceof ScalarNode value)) {
                errors.add(
                        OPTION,
                        name,
                        "a value or a list of values for " + key + ", but line " + line(part) + " has a "
                                + (part instanceof MappingNode ? "map" : "list")
                                + (valueNode instanceof SequenceNode ? " in the list" : ""));
                return;
            }
            if (!value.isPlain() || !value.getValue().isEmpty()) {
                texts.add(value.getValue());
            }
        }
        if (!texts.isEmpty()) {
            values.put(key, String.join(",", texts));
        }
    }

    private static int line(Node node) {
        return node.getStartMark().getLine() + 1;
    }

    @Nullable String value(String key) {
        return values.get(key);
    }

    /** Adds the keys that are not options to the errors. */
    void check(Set<String> known, ValidationErrors errors) {
        lines.forEach((key, line) -> {
            if (!known.contains(key)) {
                errors.add(
                        OPTION,
                        name,
                        "keys that are options of this command, which " + key + " in line " + line + " is not"
                                + Spelling.suggestion(key, "", known));
            }
        });
    }
}
