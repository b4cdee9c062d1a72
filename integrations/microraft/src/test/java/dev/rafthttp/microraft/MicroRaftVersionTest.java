package dev.rafthttp.microraft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MicroRaftVersionTest {
    @ParameterizedTest
    @ValueSource(classes = {BuildMember.class, BuildGroups.class})
    void shouldRejectOlderMicroRaft(Class<?> program) throws Exception {
        Runnable build = new Repackaged("OTHER_FAILURE", null, null).create(program);

        assertThatIllegalStateException().isThrownBy(build::run).withMessageContaining("MicroRaft older than 0.9");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.10", "0.91", "1.0"})
    void shouldRejectLaterMinorVersion(String version) throws Exception {
        for (Class<?> program : List.of(BuildMember.class, BuildGroups.class)) {
            Runnable build = new Repackaged("FATAL_FAILURE", "microraft", version).create(program);

            assertThatIllegalStateException()
                    .isThrownBy(build::run)
                    .withMessageContainingAll("MicroRaft " + version, "microraft 0.9");
        }
    }

    @ParameterizedTest
    @CsvSource({",", "microraft, 0.9.1", "shaded-application, 3.0"})
    void shouldAcceptPatchOrMicroRaftWithoutOwnManifest(String title, String version) throws Exception {
        Runnable build = new Repackaged("FATAL_FAILURE", title, version).create(BuildMember.class);

        assertThatNoException().isThrownBy(build::run);
    }

    public static final class BuildMember implements Runnable {
        @Override
        public void run() {
            MemberEndpoint local = MemberEndpoint.of(1, "http://127.0.0.1:2380");
            MicroRaftMember.builder(new ClusterId(1), local, List.of(local))
                    .build(new NoOpStateMachine(), OperationCodec.strings(), ReplicaStorage.inMemory())
                    .close();
        }
    }

    public static final class BuildGroups implements Runnable {
        @Override
        public void run() {
            MicroRaftGroups.builder(new ClusterId(1), MemberEndpoint.of(1, "http://127.0.0.1:2380"), List.of())
                    .build(OperationCodec.strings())
                    .close();
        }
    }

    /** Loads MicroRaft and the adapter again, with another manifest, and renames a constant that 0.9 added. */
    private static final class Repackaged extends ClassLoader {
        private final String constant;

        Repackaged(String constant, String title, String version) {
            super(MicroRaftVersionTest.class.getClassLoader());
            this.constant = constant;
            definePackage("io.microraft", null, null, null, title, version, null, null);
        }

        Runnable create(Class<?> program) throws ReflectiveOperationException {
            return (Runnable) loadClass(program.getName()).getConstructor().newInstance();
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.contains(".microraft.")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? define(name) : loaded;
        }

        private Class<?> define(String name) {
            try (InputStream in = Objects.requireNonNull(getResourceAsStream(name.replace('.', '/') + ".class"))) {
                String code = new String(in.readAllBytes(), ISO_8859_1);
                byte[] bytes = (name.startsWith("io.microraft.") ? code.replace("FATAL_FAILURE", constant) : code)
                        .getBytes(ISO_8859_1);
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
