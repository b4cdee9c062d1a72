package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.fixture.ScriptedSidecar;
import dev.rafthttp.sidecarclient.internal.SidecarHttp;
import dev.rafthttp.testkit.FreeUrls;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SidecarSnapshotsIT {
    private static final Message MESSAGE = SidecarClientTest.snapshot(9);

    private final URI address = FreeUrls.next();
    private final ScriptedSidecar sidecar = new ScriptedSidecar(address);
    private final SidecarHttp http = new SidecarHttp(address, Optional.empty(), Optional.empty());
    private final RecordingCallback raft = new RecordingCallback();
    private final PendingSnapshots pending = new PendingSnapshots(new Reports(raft, Runnable::run));
    private final SidecarSnapshots snapshots = new SidecarSnapshots(http);
    private final byte[] snapshotData = new byte[3_000_000];

    @BeforeEach
    void start() {
        new Random(1).nextBytes(snapshotData);
        http.start();
    }

    @AfterEach
    void close() {
        http.close();
        sidecar.close();
    }

    @Test
    void shouldPostFrameFollowedBySnapshotData() throws Exception {
        snapshots.send(ungrouped(MESSAGE), new ByteArrayInputStream(snapshotData), pending);

        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        expected.writeBytes(SidecarClientTest.frames(List.of(MESSAGE)));
        expected.writeBytes(snapshotData);
        assertThat(receivedBody()).hasValue(expected.toByteArray());
        assertReportIsPending();
    }

    @ParameterizedTest
    @ValueSource(ints = {404, 503})
    void shouldReportErrorResponseWhenUploadIsRejectedEarly(int status) {
        sidecar.respondsEarly = true;
        sidecar.snapshotStatus = status;

        assertThatThrownBy(() -> snapshots.send(ungrouped(MESSAGE), endless(), pending))
                .isInstanceOf(IOException.class)
                .hasMessage("server responded with " + status + ": {\"error\":\"scripted error\"}");
        assertThat(raft.snapshots()).extracting(SnapshotReport::status).containsExactly(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldKeepSnapshotPendingWhenSidecarReturnsBadGateway() {
        sidecar.respondsEarly = true;
        sidecar.snapshotStatus = 502;

        assertThatThrownBy(() -> snapshots.send(ungrouped(MESSAGE), endless(), pending))
                .hasMessageContaining("502");

        assertReportIsPending();
    }

    @Test
    void shouldAbortUploadWhenDataCannotBeRead() throws Exception {
        InputStream broken = new SequenceInputStream(new ByteArrayInputStream(snapshotData), new InputStream() {
            @Override
            public int read() throws IOException {
                throw new IOException("disk failure");
            }
        });

        assertThatThrownBy(() -> snapshots.send(ungrouped(MESSAGE), broken, pending))
                .hasMessage("disk failure");

        assertThat(receivedBody()).isEmpty();
    }

    @Test
    void shouldRejectNonSnapshotMessage() {
        Message heartbeat =
                Message.newBuilder().setType(MessageType.MsgHeartbeat).build();

        assertThatThrownBy(() -> snapshots.send(ungrouped(heartbeat), InputStream.nullInputStream(), pending))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("MsgHeartbeat");
    }

    @Test
    void shouldFailWhenSidecarIsUnavailable() {
        sidecar.close();

        assertThatThrownBy(() -> snapshots.send(ungrouped(MESSAGE), endless(), pending))
                .isInstanceOf(IOException.class);
    }

    private void assertReportIsPending() {
        assertThat(raft.snapshots()).isEmpty();
        pending.close();
        pending.close();
        assertThat(raft.snapshots()).hasSize(1);
    }

    /** Returns the next request body that the sidecar received, or empty if it was truncated. */
    private Optional<byte[]> receivedBody() throws InterruptedException {
        return Optional.ofNullable(sidecar.snapshots.poll(30, TimeUnit.SECONDS)).orElseThrow();
    }

    private static InputStream endless() {
        return new InputStream() {
            @Override
            public int read() {
                return 0;
            }
        };
    }

    private static Envelope ungrouped(Message message) {
        return new Envelope(new MemberId(MESSAGE.getTo()), Envelope.NO_GROUP, message);
    }
}
