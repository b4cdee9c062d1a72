package dev.rafthttp.system.security;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import dev.rafthttp.MemberId;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.ListenAddresses;
import dev.rafthttp.cli.sidecar.SidecarArguments;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Follows "Enable TLS in a running cluster" in docs/guides/tls.md with three sidecars. */
@Tag("network")
class EnableTlsIT extends SidecarFixture {
    /** The options before the procedure and after each of its steps. */
    private enum Step {
        PLAIN("http", "http"),
        DIAL_BOTH("http", "http,https"),
        LISTEN_TLS("https", "http,https"),
        TLS_ONLY("https", "https");

        private final String listen;
        private final String dial;

        Step(String listen, String dial) {
            this.listen = listen;
            this.dial = dial;
        }
    }

    private final TestCa ca = new TestCa("ca");
    private final List<Member> members =
            LongStream.rangeClosed(1, 3).mapToObj(Member::new).toList();
    private long lastIndex;

    @ParameterizedTest
    @ValueSource(strings = {"push", "etcd"})
    void shouldKeepRunningMembersConnectedWhenTlsIsEnabledStepByStep(String dialect) throws Exception {
        for (Member member : members) {
            member.start(Step.PLAIN, dialect);
        }
        assertConnected(members);

        for (Step step : List.of(Step.DIAL_BOTH, Step.LISTEN_TLS, Step.TLS_ONLY)) {
            for (Member member : members) {
                member.stop();
                assertConnected(
                        members.stream().filter(other -> !other.equals(member)).toList());
                member.start(step, dialect);
                assertConnected(members);
                if (step == Step.LISTEN_TLS) {
                    assertThat(probeWithoutCertificate(member)).isEqualTo(200);
                }
            }
        }

        for (Member member : members) {
            assertThatIOException().isThrownBy(() -> get(URI.create(member.url("http") + "/raft/probing")));
            assertThatIOException().isThrownBy(() -> probeWithoutCertificate(member));
        }
    }

    private int probeWithoutCertificate(Member member) throws Exception {
        Path trusted = Files.writeString(directory.resolve("ca.pem"), ca.pem());
        HttpClient client = HttpClient.newBuilder()
                .sslContext(TlsMaterial.load(PeerTls.trustOnly(trusted)).newContext())
                .build();
        HttpRequest probe = HttpRequest.newBuilder(URI.create(member.url("https") + "/raft/probing"))
                .build();
        return client.send(probe, BodyHandlers.discarding()).statusCode();
    }

    /** Asserts that both streams deliver in both directions between all given members. Resends, as Raft would. */
    private void assertConnected(List<Member> up) {
        long index = ++lastIndex;
        await().atMost(AWAIT_TIMEOUT).untilAsserted(() -> {
            List<Message> missing = new ArrayList<>();
            for (Member from : up) {
                for (Member to : up) {
                    for (MessageType type : List.of(MessageType.MsgHeartbeat, MessageType.MsgApp)) {
                        Message message = Message.newBuilder()
                                .setType(type)
                                .setFrom(from.id.value())
                                .setTo(to.id.value())
                                .setTerm(1)
                                .setLogTerm(1)
                                .setIndex(index)
                                .build();
                        String key = key(message);
                        if (!from.equals(to) && !to.received.contains(key)) {
                            missing.add(message);
                            from.node.send(message);
                        }
                    }
                }
            }
            assertThat(missing).isEmpty();
        });
        for (Member member : up) {
            await("streams of member " + member.id)
                    .atMost(AWAIT_TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(member.peersWithStreams()).hasSizeGreaterThanOrEqualTo(up.size() - 1));
        }
    }

    private static String key(Message message) {
        return message.getType() + " " + message.getIndex() + " from " + message.getFrom();
    }

    private final class Member {
        private final MemberId id;
        private final String authority = FreeUrls.next().getAuthority();
        private final URI api = FreeUrls.next();
        private final Set<String> received = ConcurrentHashMap.newKeySet();
        private Sidecar sidecar;
        private TestNode node;

        Member(long id) {
            this.id = new MemberId(id);
        }

        String url(String scheme) {
            return scheme + "://" + authority;
        }

        void start(Step step, String dialect) throws IOException {
            List<String> arguments = new ArrayList<>(SidecarLauncher.member(String.valueOf(id), "cafe")
                    .listenNode(api)
                    .snapshotDir(directory.resolve("snapshots-" + id))
                    .options("--peer-dialect=" + dialect, "--listen-peer-urls=" + url(step.listen))
                    .arguments());
            for (Member member : members) {
                arguments.add("--peer=" + member.id + "="
                        + Stream.of(step.dial.split(",", -1)).map(member::url).collect(Collectors.joining(",")));
            }
            if (step != Step.PLAIN) {
                arguments.add("--node-allow-unauthenticated-clients");
                PeerTls files = ca.mutual(directory, id + "-" + step, "127.0.0.1");
                arguments.add("--peer-cert-file=" + certFile(files));
                arguments.add("--peer-key-file=" + keyFile(files));
                arguments.add("--peer-trusted-ca-file=" + files.trustedCaFile().orElseThrow());
            }
            if (step == Step.DIAL_BOTH || step == Step.LISTEN_TLS) {
                arguments.add("--peer-allow-unauthenticated-clients");
            }
            SidecarOptions options = Parser.parse(arguments);
            sidecar = EnableTlsIT.this.start(options);
            TestNode attached = attach(options);
            node = attached;
            Thread reader = new Thread(() -> read(attached), "node-" + id);
            reader.setDaemon(true);
            reader.start();
        }

        private void read(TestNode attached) {
            try {
                while (true) {
                    ToNode frame = attached.socket().read();
                    if (frame.hasMessage()) {
                        received.add(key(TestNode.envelope(frame.getMessage()).message()));
                    }
                }
            } catch (IOException ended) {
                // The member was stopped. An earlier error fails the test, because messages stop arriving.
            }
        }

        /** Messages can also travel as POST requests, so their arrival does not show that the streams are open. */
        List<JsonElement> peersWithStreams() throws IOException, InterruptedException {
            return json(get(api.resolve("/v1/status"))).getAsJsonArray("peers").asList().stream()
                    .filter(peer -> Stream.of("message", "msgapp")
                            .allMatch(lane -> peer.getAsJsonObject()
                                    .getAsJsonObject("lanes")
                                    .getAsJsonObject(lane)
                                    .get("attached")
                                    .getAsBoolean()))
                    .toList();
        }

        void stop() throws IOException {
            node.close();
            running.remove(sidecar);
            sidecar.kill();
        }
    }

    @Command(name = "sidecar")
    private static final class Parser implements Callable<Integer> {
        @Mixin
        private final SidecarArguments arguments = new SidecarArguments();

        private SidecarOptions options;

        static SidecarOptions parse(List<String> words) {
            Parser parser = new Parser();
            assertThat(Commands.run(words.toArray(String[]::new), Map.of(), System.out, System.err, List.of(parser)))
                    .isZero();
            return parser.options;
        }

        @Override
        public Integer call() {
            options = arguments.options(new ListenAddresses());
            return 0;
        }
    }
}
