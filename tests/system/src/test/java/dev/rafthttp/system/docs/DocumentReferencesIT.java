package dev.rafthttp.system.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the references to the documentation in all tracked files. The site's build sees only those in its pages. */
class DocumentReferencesIT {
    private static final Pattern PATH = Pattern.compile("(?<![\\w./-])(docs/[\\w./-]*\\w)");

    /** Code cites a decision record by its number alone. */
    private static final Pattern RECORD = Pattern.compile("docs/adr/\\d{4}");

    /** Matches a relative link or link definition. The Javadoc exists only on the built site. */
    private static final Pattern LINK =
            Pattern.compile("(?m)(?:]\\(|^\\[\\w+]: )(?!\\.\\./javadoc/)([\\w./#-]+)(?:\\)|$)");

    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)");

    /** The safety checker's messages cite a section of its guide by the heading. */
    private static final Pattern SAFETY_SECTION = Pattern.compile("seeGuide\\(\"(.+?)\"\\)");

    private final List<String> files =
            Command.of("git", "ls-files").in(Checkout.root()).check().lines().toList();

    @Test
    void shouldFindEveryCitedPath() {
        assertThat(files.stream()
                        .flatMap(file -> find(PATH, Checkout.resolve(file))
                                .filter(path -> !exists(path))
                                .map(path -> file + " cites " + path)))
                .isEmpty();
    }

    @Test
    void shouldResolveEveryRelativeLink() {
        assertThat(files.stream()
                        .filter(file -> file.endsWith(".md"))
                        .flatMap(file -> find(LINK, Checkout.resolve(file))
                                .filter(link -> !resolves(Checkout.resolve(file), link))
                                .map(link -> file + " links to " + link)))
                .isEmpty();
    }

    @Test
    void shouldFindEverySectionThatSafetyViolationsCite() {
        assertThat(files.stream()
                        .filter(file -> file.startsWith("extras/fault-testing/safety/src/main/"))
                        .flatMap(file -> find(SAFETY_SECTION, Checkout.resolve(file))))
                .isNotEmpty()
                .isSubsetOf(find(HEADING, Checkout.resolve("docs/guides/safety-checker.md"))
                        .toList());
    }

    private boolean exists(String path) {
        return RECORD.matcher(path).matches()
                ? files.stream().anyMatch(file -> file.startsWith(path))
                : Files.exists(Checkout.resolve(path));
    }

    private static boolean resolves(Path page, String link) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
        return Files.exists(target)
                && (parts.length == 1
                        || find(HEADING, target)
                                .map(DocumentReferencesIT::anchor)
                                .anyMatch(parts[1]::equals));
    }

    /** Returns the anchor that GitHub and the site give a heading. */
    private static String anchor(String heading) {
        return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
    }

    /** Returns the first group of each match. The file may be binary. */
    private static Stream<String> find(Pattern pattern, Path file) {
        try {
            return pattern.matcher(new String(Files.readAllBytes(file), UTF_8))
                    .results()
                    .map(match -> match.group(1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
