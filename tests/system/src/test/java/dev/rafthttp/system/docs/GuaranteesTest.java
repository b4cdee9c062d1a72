package dev.rafthttp.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that {@code tests/guarantees.md} names existing tests for every guarantee. */
class GuaranteesTest {
    private static final Pattern GUARANTEE = Pattern.compile("(?m)^(?:- )?\\*\\*([^*]+?)[.,:]?\\*\\*");
    private static final Pattern HEADING_WITH_TESTS = Pattern.compile("(?m)^## (.+)\\R\\R- `");
    private static final Pattern LIST_ITEM = Pattern.compile("(?m)^- (.+)");
    private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");
    private static final Pattern CLASS_TAG = Pattern.compile("(?m)^@(Tag|Disabled)\\b");

    /** Matches a method with its annotations. The formatter leaves an empty line before them, and none among them. */
    private static final Pattern METHOD = Pattern.compile("(?m)^ {4}(@.*\\R(?: {4}.+\\R)*?) {4}void (should\\w+)\\(");

    @Test
    void shouldNameTestsForEveryGuarantee() throws IOException {
        String page = read("docs/design/guarantees.md");
        List<String> guarantees = find(GUARANTEE, page.substring(0, page.indexOf("## What is not guaranteed")))
                .map(text -> text.replaceAll("\\[(.+?)]\\(.+?\\)", "$1").replaceAll("\\s+", " "))
                .toList();

        assertThat(find(HEADING_WITH_TESTS, read("tests/guarantees.md")))
                .isNotEmpty()
                .containsExactlyElementsOf(guarantees);
    }

    @Test
    void shouldNameOnlyTestsThatRunOnEveryChange() throws IOException {
        List<String> named =
                new ArrayList<>(find(LIST_ITEM, read("tests/guarantees.md")).toList());

        for (Path file : testClasses()) {
            named.removeAll(untaggedTests(file));
        }

        assertThat(named)
                .as("tests in tests/guarantees.md that are missing or tagged")
                .isEmpty();
    }

    private static List<Path> testClasses() throws IOException {
        List<Path> classes = new ArrayList<>();
        for (String module : find(MODULE, read("pom.xml")).toList()) {
            Path sources = Checkout.resolve(module + "/src/test/java");
            if (Files.exists(sources)) {
                try (Stream<Path> files = Files.walk(sources)) {
                    files.filter(file -> file.toString().matches(".*(Test|IT)\\.java"))
                            .forEach(classes::add);
                }
            }
        }
        return classes;
    }

    /** Reads the source, because the tests of other modules are not on the class path. */
    private static List<String> untaggedTests(Path file) throws IOException {
        String source = Files.readString(file);
        if (CLASS_TAG.matcher(source).find()) {
            return List.of();
        }
        String name = file.getFileName().toString().replace(".java", "");
        return METHOD.matcher(source)
                .results()
                .filter(method -> method.group(1).matches("(?s).*@(Parameterized|Repeated)?Test\\b.*"))
                .filter(method -> !method.group(1).matches("(?s).*@(Tag|Disabled)\\b.*"))
                .map(method -> "`" + name + "." + method.group(2) + "`")
                .toList();
    }

    private static String read(String path) throws IOException {
        return Files.readString(Checkout.resolve(path));
    }

    private static Stream<String> find(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1));
    }
}
