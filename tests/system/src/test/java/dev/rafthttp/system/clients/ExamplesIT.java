package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.session.Member;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Toolchains;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the unmodified programs in examples/minimal, each with its own sidecar. */
@Tag("nodes")
class ExamplesIT extends SidecarFixture {
    private static final Path EXAMPLES = Checkout.resolve("examples/minimal");
    private static final String CLASS_PATH = System.getProperty("java.class.path");
    private static final String BEATS = "3";
    /** The timeout for an example program, including its compile time. */
    private static final Duration PROGRAM_TIMEOUT = Duration.ofSeconds(180);

    private static final String RESPONSE = "got MsgHeartbeatResp from b";
    private static final int EXIT_REMOVED = 3;

    /** Contains the compiled examples. */
    @TempDir
    private static Path programs;

    /** An example program and its command line. */
    private enum Example {
        JAVA {
            @Override
            List<String> command(URI node, Optional<String> beats) {
                String classPath = compiled() + File.pathSeparator + CLASS_PATH;
                List<String> command = new ArrayList<>(List.of(
                        Jvm.JAVA.toString(), "-XX:TieredStopAtLevel=1", "-cp", classPath, "Node", node.toString()));
                beats.ifPresent(command::add);
                return command;
            }

            @Override
            String source() {
                return EXAMPLES.resolve("java/Node.java").toString();
            }

            /** Compiles the example once for all tests. DocumentedCommandsIT covers running it from source. */
            private Path compiled() {
                Path classes = programs.resolve("node-in-java");
                if (!Files.exists(classes)) {
                    ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
                    StringWriter diagnostics = new StringWriter();
                    PrintWriter out = new PrintWriter(diagnostics);
                    int status = javac.run(out, out, "-cp", CLASS_PATH, "-d", classes.toString(), source());
                    assertThat(status).as(diagnostics::toString).isZero();
                }
                return classes;
            }
        },
        GO {
            @Override
            List<String> command(URI node, Optional<String> beats) throws Exception {
                List<String> command = new ArrayList<>(List.of(built().toString(), "-node", node.toString()));
                beats.ifPresent(count -> command.addAll(List.of("-beats", count)));
                return command;
            }

            @Override
            String source() {
                return EXAMPLES.resolve("go/node.go").toString();
            }

            /** Builds the example once for all tests. */
            private Path built() throws Exception {
                Path program = programs.resolve("node-in-go").toAbsolutePath();
                if (!Files.exists(program)) {
                    Toolchains.go("examples/minimal/go", "build", "-o", program.toString(), ".")
                            .check();
                }
                return program;
            }
        };

        /** Returns the command line. If {@code beats} is present, the program exits after that many responses. */
        abstract List<String> command(URI node, Optional<String> beats) throws Exception;

        abstract String source();
    }

    @BeforeEach
    void startSidecarB() {
        start(optionsOfB());
    }

    private ChildProcess start(String name, List<String> command) {
        ChildProcess process = Command.of(command).start(output(name));
        running.add(0, process);
        return process;
    }

    private Path output(String name) {
        return directory.resolve(name + ".out");
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts the sidecar for member a as a child process, always on the same addresses. */
    private ChildProcess sidecar() throws IOException {
        ChildProcess sidecar = commandOfA(List.of("-Xmx128m"), nodeA).start(output("sidecar"));
        running.add(0, sidecar);
        return sidecar;
    }

    private long responses(String name) {
        return read(output(name)).lines().filter(RESPONSE::equals).count();
    }

    private void awaitResponses(String name, long more) {
        long before = responses(name);
        await().atMost(PROGRAM_TIMEOUT)
                .untilAsserted(() ->
                        assertThat(responses(name)).as(() -> read(output(name))).isGreaterThanOrEqualTo(before + more));
    }

    private static void assertExitStatus(ChildProcess program, int status) {
        assertThat(program.awaitExit(PROGRAM_TIMEOUT)).as(program::output).isEqualTo(status);
    }

    @ParameterizedTest
    @EnumSource
    void shouldExchangeHeartbeats(Example example) throws Exception {
        start("responder", example.command(nodeB, Optional.empty()));
        start(optionsOfA());

        ChildProcess sender = start("sender", example.command(nodeA, Optional.of(BEATS)));

        assertExitStatus(sender, 0);
        assertThat(read(output("sender"))).contains(RESPONSE, " heartbeat responses");
    }

    @ParameterizedTest
    @EnumSource
    void shouldReconnectWhenSidecarRestarts(Example example) throws Exception {
        start("responder", example.command(nodeB, Optional.empty()));
        ChildProcess killed = sidecar();
        ChildProcess sender = start("sender", example.command(nodeA, Optional.empty()));
        awaitResponses("sender", 1);

        killed.close();
        sidecar().awaitHealthy(nodeA);

        awaitResponses("sender", 3);
        assertThat(sender.isAlive()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    @ExpectedErrors("was removed from the cluster")
    void shouldExitWithStatus3WhenMemberIsRemoved(Example example) throws Exception {
        ChildProcess responder = start("responder", example.command(nodeB, Optional.empty()));
        start(optionsOfA());
        ChildProcess sender = start("sender", example.command(nodeA, Optional.empty()));
        awaitResponses("sender", 1);

        responder.close();
        assertThat(attach(optionsOfB()).setMembers(TestNode.member(Sidecars.A, Member.Status.STATUS_REMOVED)))
                .isEmpty();

        assertExitStatus(sender, EXIT_REMOVED);
        assertThat(read(output("sender"))).contains("removed: ");
    }
}
