package dev.rafthttp.cli.options;

import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.net.PeerUrls;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.reader.ReaderException;

/**
 * The YAML file specified by {@code --config-file}. It maps option names, without the leading dashes, to a value or a
 * list of values. Values are kept as strings, because YAML's implicit typing would turn 1.10 into 1.1 and 010 into 8.
 */
final class ConfigFile {
    static final String OPTION = "--config-file";

    /** Leaves room for 256 peers. */
    private static final int MAX_BYTES = 256 << 10;

    /** Leaves room for 256 peers, each with several URLs. A node needs hundreds of bytes, but can be written in two. */
    private static final int MAX_EVENTS = 10_000;

    /** Looks like a space or like nothing, but is neither to YAML, and changes the IDs if it is in the cluster token. */
    static final Pattern INVISIBLE = Pattern.compile("[\\p{Z}\\p{Cf}\\x85&&[^ ]]");

    /** Word processors put these around a value. To YAML and to a shell, they are part of it. */
    static final Pattern TYPOGRAPHIC_QUOTE = Pattern.compile("^%1$s|%1$s$".formatted("[\\p{Pi}\\p{Pf}‚„＂＇]"));

    private static final Pattern COMMENT = Pattern.compile("(?:^|[ \\t])#.*", Pattern.DOTALL);

    private static final String SAVE_AS_UTF_8 = "; save the file as UTF-8";

    private final String name;
    private final Map<String, String> values = new HashMap<>();
    private final Map<String, Node> keys = new LinkedHashMap<>();
    private int valueChars;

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
        Path path = OptionException.convert(OPTION, name, Converters::path);
        try {
            byte[] content = SafeFiles.read(path, MAX_BYTES)
                    .orElseThrow(() -> OptionException.because(
                            OPTION, name, "file exceeds the limit of " + LogText.size(MAX_BYTES)));
            return parse(name, content);
        } catch (IOException e) {
            throw OptionException.because(OPTION, name, Converters.reason(e));
        }
    }

    /** @throws OptionException if the content is not a YAML map of values and lists */
    static ConfigFile parse(String name, byte[] utf8) {
        String text = decode(name, utf8);
        checkCharacters(name, text);
        ConfigFile file = new ConfigFile(name);
        Node content;
        try {
            checkSize(text);
            content = new Yaml().compose(new StringReader(text));
        } catch (MarkedYAMLException e) {
            // Avoid e.getMessage(): it quotes the line, which may contain a secret.
            int line = e.getProblemMark() == null ? 1 : e.getProblemMark().getLine() + 1;
            throw OptionException.because(OPTION, name, "line " + line + ": invalid YAML: " + e.getProblem());
        } catch (ReaderException e) {
            String character = "U+%04X".formatted(e.getCodePoint());
            throw OptionException.because(OPTION, name, "invalid YAML: control character " + character + SAVE_AS_UTF_8);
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

    private static void checkCharacters(String name, String text) {
        Iterator<String> lines = text.replaceFirst("^\uFEFF", "").lines().iterator();
        for (int line = 1; lines.hasNext(); line++) {
            Matcher invisible = INVISIBLE.matcher(COMMENT.matcher(lines.next()).replaceFirst(""));
            if (invisible.find()) {
                throw OptionException.because(
                        OPTION,
                        name,
                        "line " + line + ": found "
                                + LogText.character(invisible.group().codePointAt(0))
                                + "; replace it with a space, delete it, or write it as an escape in double quotes");
            }
        }
    }

    /** Counts the parser's events, which need no memory, before they become nodes. */
    private static void checkSize(String text) {
        Iterator<Event> events = new Yaml().parse(new StringReader(text)).iterator();
        for (int count = 0; events.hasNext(); count++) {
            events.next();
            if (count == MAX_EVENTS) {
                throw new YAMLException("more than " + MAX_EVENTS + " keys, values and collections");
            }
        }
    }

    private static String decode(String name, byte[] utf8) {
        ByteBuffer bytes = ByteBuffer.wrap(utf8);
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
        } catch (CharacterCodingException e) {
            long line = 1
                    + IntStream.range(0, bytes.position())
                            .filter(i -> utf8[i] == '\n')
                            .count();
            throw OptionException.because(
                    OPTION, name, "line " + line + ": invalid character encoding" + SAVE_AS_UTF_8);
        }
    }

    private void add(Node keyNode, Node valueNode) {
        if (!(keyNode instanceof ScalarNode scalar)) {
            throw error(keyNode, "expected an option name");
        }
        String key = scalar.getValue();
        if (keys.putIfAbsent(key, keyNode) != null) {
            throw error(keyNode, "duplicate key " + key);
        }
        List<String> parts = new ArrayList<>();
        for (Node part : valueNode instanceof SequenceNode list ? list.getValue() : List.of(valueNode)) {
            if (!(part instanceof ScalarNode value)) {
                throw error(part, "expected a value or a list of values for " + key);
            }
            if (value.isPlain() && value.getValue().isEmpty()) {
                continue;
            }
            // Neither reading is safe: null as the cluster token gives other IDs as text than as an unset option.
            if (value.getTag().equals(Tag.NULL)) {
                throw error(
                        part,
                        "unquoted " + value.getValue() + " is ambiguous for " + PeerUrls.redact(key)
                                + "; delete the line to use the default, or quote the value to use it as text");
            }
            Matcher quote = TYPOGRAPHIC_QUOTE.matcher(value.getValue());
            if (value.isPlain() && quote.find()) {
                throw error(
                        part,
                        "found " + LogText.character(quote.group().codePointAt(0)) + " around the value of "
                                + PeerUrls.redact(key) + ", which YAML reads as part of the value; replace it with \","
                                + " or keep it by enclosing the whole value in \"");
            }
            // Aliases can repeat a value any number of times.
            valueChars += value.getValue().length();
            if (valueChars > MAX_BYTES) {
                throw error(keyNode, "the values exceed the limit of " + LogText.size(MAX_BYTES));
            }
            parts.add(value.getValue());
        }
        if (!parts.isEmpty()) {
            values.put(key, String.join(",", parts));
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
