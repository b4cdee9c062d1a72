package dev.rafthttp.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.io.TempDir;

/** Runs the library with only the JDK modules that docs/guides/library.md requires. */
class CustomRuntimeIT {
    /** Logback needs java.xml. */
    private static final String BASE_MODULES = "java.base,java.naming,java.xml";

    @TempDir
    private Path directory;

    @Test
    void shouldDeliverOverTlsWithDocumentedModules() throws IOException {
        try (ChildProcess members = start(BASE_MODULES + ",jdk.crypto.ec")) {
            assertThat(members.awaitExit(Timeouts.LONG)).as(members::output).isZero();
        }
    }

    @Test
    @EnabledForJreRange(maxVersion = 21, disabledReason = "java.base includes elliptic curves from Java 22")
    void shouldNameModuleWhenRuntimeLacksEllipticCurves() throws IOException {
        try (ChildProcess members = start(BASE_MODULES)) {
            assertThat(members.awaitExit(Timeouts.LONG)).isOne();
            assertThat(members.output()).contains("does not support EC keys", "jdk.crypto.ec");
        }
    }

    private ChildProcess start(String modules) throws IOException {
        TestCa ca = new TestCa("ca");
        ca.issue("member", "127.0.0.1").write(directory.resolve("member.pem"), directory.resolve("member.key"));
        Files.writeString(directory.resolve("ca.pem"), ca.pem());
        return Jvm.main(List.of("--limit-modules", modules), TwoMembers.class, List.of())
                .in(directory)
                .start(directory.resolve("log"));
    }

    /** Exits once a message has arrived. */
    static final class TwoMembers {
        public static void main(String[] args) throws InterruptedException {
            CountDownLatch arrived = new CountDownLatch(1);
            try (JettyRaftTransport one = member(1, arrived);
                    JettyRaftTransport two = member(2, arrived)) {
                one.addPeer(new MemberId(2), two.urls());
                two.addPeer(new MemberId(1), one.urls());
                do {
                    one.send(Message.newBuilder()
                            .setType(MessageType.MsgHeartbeat)
                            .setFrom(1)
                            .setTo(2)
                            .build());
                } while (!arrived.await(100, TimeUnit.MILLISECONDS));
            }
        }

        private static JettyRaftTransport member(long id, CountDownLatch arrived) {
            JettyRaftTransport transport = JettyRaftTransport.builder(new MemberId(id), new ClusterId(1))
                    .listen("127.0.0.1", 0)
                    .tls(PeerTls.mutual(Path.of("member.pem"), Path.of("member.key"), Path.of("ca.pem")))
                    .build(envelope -> {
                        arrived.countDown();
                        return RaftCallback.ACCEPTED;
                    });
            transport.start();
            return transport;
        }
    }
}
