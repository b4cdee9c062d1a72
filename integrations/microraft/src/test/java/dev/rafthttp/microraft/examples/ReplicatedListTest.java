package dev.rafthttp.microraft.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The lines about MicroRaft in docs/guides/microraft.md are from the program that runs here, or from the test of groups. */
class ReplicatedListTest {
    private static final String PROGRAM =
            "integrations/microraft/src/test/java/dev/rafthttp/microraft/examples/ReplicatedList.java";
    private static final String GROUPS = PROGRAM.replace("examples/ReplicatedList", "MicroRaftGroupsIT");

    @Test
    void shouldShowLinesOfTheProgram() throws IOException {
        String page = Files.readString(Checkout.resolve("docs/guides/microraft.md"));
        String source = (Files.readString(Checkout.resolve(PROGRAM)) + Files.readString(Checkout.resolve(GROUPS)))
                .replaceAll("\\s", "");

        assertThat(page).contains("`" + PROGRAM + "`");
        assertThat(Pattern.compile("```java\n([^`]*)```").matcher(page).results())
                .isNotEmpty()
                .allSatisfy(block -> assertThat(source).contains(block.group(1).replaceAll("\\s", "")));
    }

    @Test
    void shouldShowTheWholeProgramInTheTutorial() throws IOException {
        String source = Files.readString(Checkout.resolve(PROGRAM));

        assertThat(Files.readString(Checkout.resolve("docs/getting-started/library.md")))
                .contains("```java\n" + source.substring(source.indexOf("import ")) + "```");
    }

    @Test
    void shouldPrintTheListOfTheFourthMemberWhenTheProgramRuns() throws InterruptedException {
        PrintStream stdout = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, UTF_8));
        try {
            ReplicatedList.main(new String[0]);
        } finally {
            System.setOut(stdout);
        }
        assertThat(printed.toString(UTF_8)).contains("member 4 has [hello, world]");
    }
}
