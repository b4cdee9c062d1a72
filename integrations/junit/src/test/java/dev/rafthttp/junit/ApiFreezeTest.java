package dev.rafthttp.junit;

import dev.rafthttp.fixture.FrozenApi;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** As the test of the same name in rafthttp-server, for this module, which that one does not know. */
class ApiFreezeTest {
    private static final Path CLASSES = Path.of("target", "classes");

    @Test
    void shouldBeAsFrozen() throws IOException {
        try (Stream<Path> files = Files.walk(CLASSES)) {
            FrozenApi.check(
                    "rafthttp-junit",
                    files.filter(file -> file.toString().endsWith(".class"))
                            .sorted()
                            .filter(ApiFreezeTest::isPublic)
                            .map(Path::toString));
        }
    }

    private static boolean isPublic(Path file) {
        String name = CLASSES.relativize(file).toString().replace('/', '.').replaceFirst("\\.class$", "");
        if (name.endsWith("package-info")) {
            return false;
        }
        try {
            Class<?> type = Class.forName(name, false, ApiFreezeTest.class.getClassLoader());
            return Modifier.isPublic(type.getModifiers())
                    && (type.getEnclosingClass() == null
                            || Modifier.isPublic(type.getEnclosingClass().getModifiers()));
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(file + " is no class of this module", e);
        }
    }
}
