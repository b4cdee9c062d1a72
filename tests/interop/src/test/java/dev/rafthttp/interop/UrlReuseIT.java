package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks message routing through a single relay while peer URLs are changed and reused.
 *
 * <p>etcd neither checks nor logs the recipient of a posted message. To detect misrouting, the test repeatedly posts a
 * tracer message for member c to every URL that c ever uses. The tracer has a stale term, so the receiving member logs
 * and ignores it.
 */
@Tag("etcd")
class UrlReuseIT {
    private static final int A = 1;
    private static final int C = 3;
    private static final int D = 4;
    private static final int E = 5;

    private static final int FIRST_ADDRESS = C;
    private static final int SECOND_ADDRESS = 4;
    private static final int THIRD_ADDRESS = 5;

    private static final Pattern TRACER = Pattern.compile("a MsgTimeoutNow message with .* \\[term: 1]$");

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    static Stream<Arguments> cases() {
        List<String> versions = EtcdRelease.versions();
        return Stream.of(versions.get(0), versions.get(versions.size() - 1))
                .flatMap(version -> Stream.of(
                        Arguments.of(version, true, true),
                        Arguments.of(version, true, false),
                        Arguments.of(version, false, true),
                        Arguments.of(version, false, false)));
    }

    @ParameterizedTest(name = "etcd {0}, member down: {1}, relay restart: {2}")
    @MethodSource("cases")
    void shouldNotMisrouteMessagesWhenMemberMovesOrIsReplaced(String version, boolean isDown, boolean restartsRelay)
            throws IOException {
        try (RelayedCluster cluster = new RelayedCluster(version, Topology.Form.FOLLOWING_RELAY, directory);
                ChildProcess tracer = startTracer(cluster)) {
            EtcdMember c = cluster.member(C);
            await("tracer to reach member c")
                    .atMost(ClusterScenarios.TIMEOUT)
                    .until(() -> !tracersAt(c).isEmpty());
            Runnable reuse = () -> {
                cluster.move(C, SECOND_ADDRESS);
                cluster.add(D, FIRST_ADDRESS);
            };
            Runnable move = () -> cluster.move(C, THIRD_ADDRESS);
            Runnable replace = () -> {
                cluster.remove(C);
                cluster.add(E, THIRD_ADDRESS);
            };

            for (Runnable change : List.of(reuse, move, replace)) {
                if (isDown) {
                    cluster.stop(C);
                }
                change.run();
                if (restartsRelay) {
                    cluster.restartTransport(A);
                }
                cluster.awaitConvergence();
                if (isDown && change != replace) {
                    cluster.start(C);
                    cluster.awaitConvergence();
                }
            }

            assertThat(tracer.isAlive()).isTrue();
            assertThat(cluster.etcd().members()).flatMap(UrlReuseIT::tracersAt).isEmpty();
        }
    }

    /** Starts posting tracer messages. The process runs on the relay's host because the frontends are loopback URLs. */
    private ChildProcess startTracer(RelayedCluster cluster) throws IOException {
        EtcdCluster etcd = cluster.etcd();
        String from = etcd.idOf(cluster.member(A));
        Message tracer = Message.newBuilder()
                .setType(MessageType.MsgTimeoutNow)
                .setFrom(Long.parseUnsignedLong(from, 16))
                .setTo(Long.parseUnsignedLong(etcd.idOf(cluster.member(C)), 16))
                .setTerm(1)
                .build();
        Path body = Files.write(directory.resolve("tracer"), tracer.toByteArray());
        List<String> command = new ArrayList<>(List.of("sh", "-c", "while sleep 0.2; do curl \"$@\"; done", "tracer"));
        command.addAll(List.of("-sS", "--noproxy", "*", "--max-time", "5", "--data-binary", "@" + body));
        command.addAll(List.of("-H", "X-Etcd-Cluster-ID: " + etcd.clusterId(), "-H", "X-Server-From: " + from));
        command.addAll(
                List.of("-H", "X-Server-Version: " + cluster.member(A).release().version()));
        command.addAll(List.of("-H", "X-Min-Cluster-Version: 3.0.0", "-H", "Content-Type: application/protobuf"));
        Stream.of(FIRST_ADDRESS, SECOND_ADDRESS, THIRD_ADDRESS)
                .forEach(address -> command.add(cluster.address(address).frontend() + "/raft"));
        return cluster.member(A).urls().host().start(command, directory.resolve("tracer.log"));
    }

    private static List<LogScan.Line> tracersAt(EtcdMember member) {
        return LogScan.lines(member.name(), member.log(), Instant.EPOCH).stream()
                .filter(line -> TRACER.matcher(line.message()).find())
                .toList();
    }
}
