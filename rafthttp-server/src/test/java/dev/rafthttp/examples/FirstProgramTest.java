package dev.rafthttp.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The program in the README and the tutorial is the one that is compiled and run here. */
class FirstProgramTest {

    @ParameterizedTest
    @ValueSource(strings = {"README.md", "docs/getting-started/library.md"})
    void shouldShowTheProgramThatCompiles(String page) throws IOException {
        String source = Files.readString(Path.of("src/test/java/dev/rafthttp/examples/FirstProgram.java"));

        assertThat(Files.readString(Checkout.resolve(page)))
                .contains("```java\n" + source.substring(source.indexOf("import ")) + "```");
    }

    @Test
    void shouldPrintTheHeartbeatWhenTheProgramRuns() throws InterruptedException {
        PrintStream stdout = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, UTF_8));
        try {
            FirstProgram.main(new String[0]);
        } finally {
            System.setOut(stdout);
        }
        assertThat(printed.toString(UTF_8)).contains("member 2 received MsgHeartbeat");
    }
}
