package dev.rafthttp.junit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** docs/guides/testing-with-faults.md shows the tests of examples/junit, which the build compiles and runs. */
class TestingDocTest {
    @ParameterizedTest
    @ValueSource(strings = {"EtcdIT", "MicroRaftTest"})
    void shouldShowATestThatRuns(String name) throws IOException {
        String source = Files.readString(
                Checkout.resolve("examples/junit/src/test/java/dev/rafthttp/examples/" + name + ".java"));
        String test = source.substring(source.indexOf("class " + name));

        assertThat(Files.readString(Checkout.resolve("docs/guides/testing-with-faults.md")))
                .contains("```java\n" + test + "```");
    }
}
