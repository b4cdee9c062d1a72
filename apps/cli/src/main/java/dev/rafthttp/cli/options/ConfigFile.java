package dev.rafthttp.cli.options;

import dev.rafthttp.internal.net.PeerUrls;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * The YAML file specified by {@code --config-file}. It maps option names, without the leading dashes, to a value or a
 * list of values. Values are kept as strings, because YAML's implicit typing would turn 1.10 into 1.1 and 010 into 8.
 */
final class ConfigFile {
    static final String OPTION = "--config-file";

    private final String name;
    private final Map<String, String> values = new HashMap<>();
    private final Map<String, Node> keys = new LinkedHashMap<>();

    private ConfigFile(String name) {
        this.name = name;
    }

    /** Reads the file specified on the command line or in the environment. Returns an empty config if there is none. */
    static ConfigFile find(List<String> words, Map<String, String> environment) {
        String name = Settings.variable(environment, OPTION.substring("--".length()));
        for (int i = 0; i < words.size(); i++) {
            if (words.get(i).startsWith(OPTION + "=")) {
                name = words.get(i).substring(OPTION.length() + 1);
            } else if (words.get(i).equals(OPTION) && i + 1 < words.size()) {
                name = words.get(i + 1);
            }
        }
        return name == null ? new ConfigFile("") : read(name);
    }

    private static ConfigFile read(String name) {
        try {
            // Check the file type first, because opening a FIFO would block until it has a writer.
            if (!Files.readAttributes(Path.of(name), BasicFileAttributes.class).isRegularFile()) {
                throw OptionException.because(OPTION, name, "not a regular file");
            }
            try (Reader reader = Files.newBufferedReader(Path.of(name))) {
                return parse(name, reader);
            }
        } catch (IOException e) {
            throw OptionException.because(OPTION, name, Converters.reason(e));
        } catch (InvalidPathException e) {
            throw OptionException.because(OPTION, name, e.getReason());
        }
    }

    /** @throws OptionException if the content is not a YAML map of values and lists */
    static ConfigFile parse(String name, Reader reader) {
        ConfigFile file = new ConfigFile(name);
        Node content;
        try {
            content = new Yaml().compose(reader);
        } catch (MarkedYAMLException e) {
            // Avoid e.getMessage(): it quotes the line, which may contain a secret.
            int line = e.getProblemMark() == null ? 1 : e.getProblemMark().getLine() + 1;
            throw OptionException.because(OPTION, name, "line " + line + ": invalid YAML: " + e.getProblem());
        } catch (RuntimeException e) {
            // SnakeYAML throws exceptions other than YAMLException for invalid tags and escapes.
            throw OptionException.because(OPTION, name, "invalid YAML: " + e.getMessage());
        }
        if (content instanceof MappingNode map) {
            map.getValue().forEach(entry -> file.add(entry.getKeyNode(), entry.getValueNode()));
        } else if (content != null) {
            throw file.error(content, "expected \"option: value\"");
        }
        return file;
    }

    private void add(Node keyNode, Node valueNode) {
        if (!(keyNode instanceof ScalarNode scalar)) {
            throw error(keyNode, "expected an option name");
        }
        String key = scalar.getValue();
        if (keys.putIfAbsent(key, keyNode) != null) {
            throw error(keyNode, "duplicate key " + key);
        }
        for (Node part : valueNode instanceof SequenceNode list ? list.getValue() : List.of(valueNode)) {
            if (!(part instanceof ScalarNode value)) {
                throw error(part, "expected a value or a list of values for " + key);
            }
            if (!value.isPlain() || !value.getValue().isEmpty()) {
                values.merge(key, value.getValue(), (first, next) -> first + "," + next);
            }
        }
    }

    @Nullable String value(String key) {
        return values.get(key);
    }

    /** @throws OptionException if the file contains a key that is not in {@code known} */
    void checkKeys(Set<String> known) {
        keys.forEach((key, node) -> {
            if (!known.contains(key)) {
                throw error(node, "unknown option " + PeerUrls.redact(key));
            }
        });
    }

    private OptionException error(Node node, String reason) {
        return OptionException.because(
                OPTION, name, "line " + (node.getStartMark().getLine() + 1) + ": " + reason);
    }
}
