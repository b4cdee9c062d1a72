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
        LaneStatus lane = new LaneStatus(
                false,
                false,
                1,
                2,
                11,
                3,
                4,
                5,
                Map.of(DropReason.QUEUE_FULL, 6L),
                7,
                8,
                Optional.of(new LaneFailure(NOW, "connection refused")),
                new PeerStatus.Encoding(2, 1, true, Optional.of("zstd"), 100, 9, 1));
        PeerStatus peer = new PeerStatus(
                MemberId.parse("b"),
                List.of(URI.create("http://10.0.0.2:2380")),
                Dialect.ETCD,
                Optional.of(NOW),
                Optional.empty(),
                false,
                Map.of(Lane.MSGAPP, lane),
                9,
                10,
                Optional.of(new ProbeStatus(true, 60, 0)),
                List.of(
                        new SnapshotProgress(
                                true,
                                0,
                                2,
                                -1,
                                State.TRANSFERRING,
                                100,
                                OptionalLong.of(400),
                                200,
                                Map.of(RetryReason.UPLOAD_LOST, 3),
                                Optional.of("restarted")),
                        new SnapshotProgress(
                                false,
                                0,
                                1,
                                7,
                                State.RESUMING,
                                0,
                                OptionalLong.empty(),
                                0,
                                Map.of(),
                                Optional.empty())),
                Optional.empty());

        assertThat(line(PeerDocument.of(peer, Optional.of("bert"))))
                .isEqualTo("{\"id\":\"b\",\"urls\":[\"http://10.0.0.2:2380\"],\"dialect\":\"etcd\","
                        + "\"activeSince\":\"2026-11-30T20:00:00Z\",\"received\":9,\"impersonated\":10,"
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
