package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.rafthttp.AccessLimits;
import dev.rafthttp.StreamType;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Verifies that inbound streams leak no resources, however they end. */
class InboundLeakIT {
    private static final int WARM_UP = 30;
    private static final int CYCLES = 500;

    /** Disables the rate limit, which the corrupt streams would otherwise trigger. */
    private static final AccessLimits UNLIMITED = new AccessLimits(4096, 1024, Duration.ofMinutes(1), 0);

    @Test
    void shouldNotLeakThreadsOrConnections() throws Exception {
        try (ReceivingMember member = new ReceivingMember(builder -> builder.access(UNLIMITED))) {
            for (int i = 0; i < WARM_UP; i++) {
                openAndEnd(member, i);
            }
            await().until(() -> member.connections() == 0);
            int threads = member.threads().getBusyThreads();
            long files = openFiles();

            for (int i = 0; i < CYCLES; i++) {
                openAndEnd(member, i);
            }

            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                assertThat(member.connections()).isZero();
                assertThat(member.threads().getBusyThreads()).isLessThanOrEqualTo(threads);
                assertThat(openFiles()).isLessThanOrEqualTo(files);
            });
        }
    }

    private static void openAndEnd(ReceivingMember member, int cycle) throws Exception {
        StreamType type = cycle % 2 == 0 ? StreamType.MESSAGE : StreamType.MSGAPP;
        Frames frames = new Frames(type);
        try (DialingPeer peer = DialingPeer.onStream(member, type)) {
            peer.sendChunk(frames.of(frames.message(1)));
            switch (cycle % 5) {
                case 0 -> {
                    peer.endBody();
                    peer.readToEndOfResponse();
                }
                case 1 -> {
                    peer.sendChunk(new byte[] {-1, -1, -1, -1, -1, -1, -1, -1, -1});
                    assertThat(peer.isAborted()).isTrue();
                }
                case 2 -> {
                    try (DialingPeer newer = DialingPeer.onStream(member, type)) {
                        assertThat(peer.isAborted()).isTrue();
                        newer.sendChunk(frames.linkHeartbeats(1));
                    }
                }
                case 3 -> {
                    member.removePeer(ReceivingMember.PEER);
                    member.addPeer(ReceivingMember.PEER);
                    assertThat(peer.isAborted()).isTrue();
                }
                default -> peer.sendChunk(frames.linkHeartbeats(1));
            }
        }
    }

    private static long openFiles() {
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }
}
