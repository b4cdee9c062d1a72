package dev.rafthttp.admin.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneFailure;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.SnapshotProgress.State;
import dev.rafthttp.fixture.TestStatuses;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DocumentsTest {
    private static final Instant NOW = Instant.parse("2026-11-30T20:00:00Z");

    private record Whole(
            MemberId member, ClusterId cluster, Optional<String> name, Optional<MemberId> reportedBy, List<URI> urls) {}

    private static String line(Object document) {
        return Documents.line(Documents.object(document));
    }

    @Test
    void shouldOmitEmptyOptionals() {
        Whole whole = new Whole(
                MemberId.parse("a"),
                ClusterId.parse("cafe"),
                Optional.empty(),
                Optional.of(MemberId.parse("b")),
                List.of(URI.create("http://x/?a=1&c=2")));

        assertThat(line(whole))
                .isEqualTo("{\"member\":\"a\",\"cluster\":\"cafe\",\"reportedBy\":\"b\","
                        + "\"urls\":[\"http://x/?a=1&c=2\"]}");
    }

    @Test
    void shouldSerializePeerWithApiFieldNames() {
        LaneStatus lane = TestStatuses.lane(fields -> {
            fields.queuedMessages = 1;
            fields.queuedBytes = 2;
            fields.inFlight = 11;
            fields.sent = 3;
            fields.delivered = 4;
            fields.inDoubt = 5;
            fields.dropped = Map.of(DropReason.QUEUE_FULL, 6L);
            fields.roundTripP50Nanos = 7;
            fields.roundTripP99Nanos = 8;
            fields.lastFailure = Optional.of(new LaneFailure(NOW, "connection refused"));
            fields.compactFrames = 2;
            fields.fullFrames = 1;
            fields.checksums = true;
            fields.compression = Optional.of("zstd");
            fields.bytesBefore = 100;
            fields.bytesAfter = 9;
            fields.checksumMismatches = 1;
        });
        SnapshotProgress outbound = TestStatuses.snapshot(true, State.TRANSFERRING, fields -> {
            fields.term = 2;
            fields.index = -1;
            fields.bytes = 100;
            fields.totalBytes = OptionalLong.of(400);
            fields.bytesPerSecond = 200;
            fields.retries = Map.of(RetryReason.UPLOAD_LOST, 3);
            fields.lastError = Optional.of("restarted");
        });
        SnapshotProgress inbound = TestStatuses.snapshot(false, State.RESUMING, fields -> {
            fields.term = 1;
            fields.index = 7;
        });
        PeerStatus peer = TestStatuses.peer(MemberId.parse("b"), fields -> {
            fields.urls = List.of(URI.create("http://10.0.0.2:2380"));
            fields.dialect = Dialect.ETCD;
            fields.activeSince = Optional.of(NOW);
            fields.lanes = Map.of(Lane.MSGAPP, lane);
            fields.received = 9;
            fields.inboundDropped = Map.of(DropReason.TO_MISMATCH, 12L);
            fields.impersonated = 10;
            fields.probe = Optional.of(new ProbeStatus(true, 60, 0));
            fields.snapshots = List.of(outbound, inbound);
        });

        assertThat(line(PeerDocument.of(peer, Optional.of("bert"))))
                .isEqualTo("{\"id\":\"b\",\"urls\":[\"http://10.0.0.2:2380\"],\"dialect\":\"etcd\","
                        + "\"activeSince\":\"2026-11-30T20:00:00Z\",\"received\":9,"
                        + "\"inboundDropped\":{\"to_mismatch\":12},\"impersonated\":10,"
                        + "\"lanes\":{\"msgapp\":{"
                        + "\"attached\":false,\"batched\":false,\"queuedMessages\":1,\"queuedBytes\":2,\"inFlight\":11,"
                        + "\"sent\":3,\"delivered\":4,"
                        + "\"inDoubt\":5,\"dropped\":{\"queue_full\":6},"
                        + "\"roundTripP50Nanos\":7,\"roundTripP99Nanos\":8,\"lastFailure\":{"
                        + "\"time\":\"2026-11-30T20:00:00Z\",\"reason\":\"connection refused\"},"
                        + "\"encoding\":{\"compactFrames\":2,\"fullFrames\":1,"
                        + "\"checksums\":true,\"compression\":\"zstd\",\"bytesBefore\":100,"
                        + "\"bytesAfter\":9,\"checksumMismatches\":1}}},"
                        + "\"probeRoundTripNanos\":60,"
                        + "\"snapshots\":[{\"direction\":\"to\",\"term\":\"2\",\"index\":\"18446744073709551615\","
                        + "\"state\":\"transferring\",\"bytes\":100,\"totalBytes\":400,\"bytesPerSecond\":200,"
                        + "\"remainingSeconds\":1.5,\"retries\":{\"upload_lost\":3},\"lastError\":\"restarted\"},"
                        + "{\"direction\":\"from\",\"term\":\"1\",\"index\":\"7\",\"state\":\"resuming\",\"bytes\":0,"
                        + "\"bytesPerSecond\":0,\"retries\":{}}],"
                        + "\"name\":\"bert\"}");
    }

    @Test
    void shouldIndentJsonAndAppendNewline() {
        assertThat(Documents.text(Map.of("error", "a < b"))).isEqualTo("{\n  \"error\": \"a < b\"\n}\n");
    }
}
