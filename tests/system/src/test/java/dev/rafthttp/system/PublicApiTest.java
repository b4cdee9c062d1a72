package dev.rafthttp.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the public API of each library with its snapshot in {@code docs/api}, so that it changes only on purpose. */
class PublicApiTest {
    private static final String UPDATE = "mvn verify -Dtest=PublicApiTest -Dapi.update";

    /** Their .proto files define them. */
    private static final Set<String> GENERATED = Set.of("dev.rafthttp.raftpb", "dev.rafthttp.microraft.proto");

    /** What javap prints that is not API: the source file, the methods that every record has, and locking. */
    private static final Pattern NOISE = Pattern.compile(
            "Compiled from .*\\R|  public .* (toString\\(\\)|hashCode\\(\\)|equals\\(java.lang.Object\\));\\R"
                    + "|synchronized ");

    @ParameterizedTest
    @EnumSource(names = {"CORE", "SERVER", "METRICS", "ZSTD", "MICRORAFT", "SAFETY", "SIDECAR_CLIENT", "JUNIT"})
    void shouldMatchItsSnapshot(ShippedModule module) throws IOException {
        String api = javap(ShippedModule.CLASSES.that(ShippedModule.in(Set.of(module))).stream()
                .filter(type -> isApi(type) && module.exports(type.getPackageName()))
                .sorted(Comparator.comparing(JavaClass::getName))
                .map(type -> Path.of(type.getSource().orElseThrow().getUri()).toString()));
        Path snapshot = Checkout.resolve("docs/api/" + module.artifactId() + ".txt");
        if (System.getProperty("api.update") != null) {
            Files.writeString(snapshot, api);
        }

        assertThat(snapshot)
                .as("the public API of %s; if it has to change, run `%s`", module.artifactId(), UPDATE)
                .hasContent(api);
    }

    private static String javap(Stream<String> classes) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        String[] arguments =
                Stream.concat(Stream.of("-protected", "-constants"), classes).toArray(String[]::new);
        int status = ToolProvider.findFirst("javap").orElseThrow().run(out, out, arguments);
        assertThat(status).as("javap's exit status; it printed: %s", text).isZero();
        return NOISE.matcher(text.toString()).replaceAll("");
    }

    /** A class that users can name, or one whose members they see in a subclass. */
    private static boolean isApi(JavaClass type) {
        return !GENERATED.contains(type.getPackageName())
                && (isVisible(type) || type.getAllSubclasses().stream().anyMatch(PublicApiTest::isVisible));
    }

    private static boolean isVisible(JavaClass type) {
        return (type.getModifiers().contains(JavaModifier.PUBLIC)
                        || type.getModifiers().contains(JavaModifier.PROTECTED))
                && type.getEnclosingClass().map(PublicApiTest::isVisible).orElse(true);
    }
}
