package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.examples.TapSpans;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.io.BufferedReader;
import org.junit.jupiter.api.Test;

/** Runs the monitoring guide's OpenTelemetry example between two sidecars. */
class TapSpansIT extends SidecarPair {

    private final InMemorySpanExporter spans = InMemorySpanExporter.create();

    @Test
    void shouldCreateSpanForAcknowledgedAppend() throws Exception {
        a();
        b();
        awaitStreams(nodeA);
        awaitStreams(nodeB);
        SdkTracerProvider tracing = SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(spans))
                .build();
        running.add(0, tracing);
        BufferedReader tap = lines(nodeA.resolve("/v1/tap"), "Accept", "application/json");
        Thread reader = new Thread(() -> new TapSpans(tracing.get("test")).read(tap), "tap");
        reader.setDaemon(true);
        // The test closes the connection when it finishes, which makes the reader throw.
        reader.setUncaughtExceptionHandler((thread, closed) -> {});
        reader.start();
        TestNode received = receiver();

        send(Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(Sidecars.A.value())
                .setTo(Sidecars.B.value())
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(1).setData(ByteString.copyFromUtf8("x")))
                .build());
        assertThat(received.nextMessage().getEntriesCount()).isEqualTo(1);
        received.send(Message.newBuilder()
                .setType(MessageType.MsgAppResp)
                .setFrom(Sidecars.B.value())
                .setTo(Sidecars.A.value())
                .setIndex(1)
                .build());

        await().atMost(AWAIT_TIMEOUT).until(() -> !spans.getFinishedSpanItems().isEmpty());
        SpanData span = spans.getFinishedSpanItems().get(0);
        assertThat(span.getName()).isEqualTo("raft append");
        assertThat(span.getEndEpochNanos()).isGreaterThanOrEqualTo(span.getStartEpochNanos());
        assertThat(span.getAttributes().get(AttributeKey.stringKey("raft.follower")))
                .isEqualTo(Long.toUnsignedString(Sidecars.B.value()));
    }
}
