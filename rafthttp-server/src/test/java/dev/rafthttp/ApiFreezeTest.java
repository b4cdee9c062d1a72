package dev.rafthttp;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import dev.rafthttp.fixture.FrozenApi;
import java.io.IOException;
import java.util.Comparator;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ApiFreezeTest {
    private static final Set<String> GENERATED = Set.of("dev.rafthttp.raftpb", "dev.rafthttp.microraft.proto");

    @ParameterizedTest
    @EnumSource
    void shouldBeAsFrozenWhenUsersSeeAModule(LibraryModule module) throws IOException {
        FrozenApi.check(
                module.artifactId(),
                LibraryModule.CLASSES.that(module.builds()).stream()
                        .filter(ApiFreezeTest::isSeen)
                        .sorted(Comparator.comparing(JavaClass::getName))
                        .map(type -> type.getSource().orElseThrow().getUri().toString()));
    }

    /** A class that others may name, or one whose members they see in a subclass. Generated ones are frozen by their .proto. */
    private static boolean isSeen(JavaClass type) {
        return !GENERATED.contains(type.getPackageName())
                && (isVisible(type) || type.getAllSubclasses().stream().anyMatch(ApiFreezeTest::isVisible));
    }

    private static boolean isVisible(JavaClass type) {
        return (type.getModifiers().contains(JavaModifier.PUBLIC)
                        || type.getModifiers().contains(JavaModifier.PROTECTED))
                && type.getEnclosingClass().map(ApiFreezeTest::isVisible).orElse(true);
    }
}
