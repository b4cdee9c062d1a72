package dev.rafthttp.internal.snapshot.receive;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.protocol.UploadResponse.Accepted;
import dev.rafthttp.internal.protocol.UploadResponse.Status;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * Fuzzes the upload receiver with arbitrary request sequences and headers. Each input line is a command letter followed
 * by {@code |}-separated fields. Omitted checksums and digests are filled in, because a fuzzer cannot guess them.
 */
public class UploadsFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 20_000;
    private static final int QUOTA = 2 << 10;
    private static final Set<RejectionReason> UNEXPECTED =
            EnumSet.of(RejectionReason.SNAPSHOT_NOT_SAVED, RejectionReason.SNAPSHOT_NOT_PROCESSED);

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, UploadsFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldRespondOnceAndDeliverOnlyStoredData(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        try (UploadFixture receiver = new UploadFixture(QUOTA)) {
            Script script = new Script(receiver);
            new String(input, StandardCharsets.ISO_8859_1).lines().forEach(script::run);
            receiver.pass(Duration.ofMinutes(1));
            receiver.restart();
            receiver.pass(Duration.ZERO);

            assertThat(script.responses).hasSize(script.requests).noneMatch(UploadsFuzzTest::isUnexpected);
            assertThat(receiver.received).isEqualTo(script.completed);
            assertThat(receiver.environment.memory().requests().usedBytes()).isZero();
            assertThat(receiver.sender.status().snapshots()).isEmpty();
            assertThat(receiver.files()).allMatch(file -> file.toString().endsWith(".part"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isUnexpected(UploadResponse response) {
        return response instanceof Rejection rejected && UNEXPECTED.contains(rejected.reason());
    }

    /** Acts as the sender, and uses the responses to track which data the receiver should have stored. */
    private static final class Script {
        private final UploadFixture receiver;
        private final List<UploadResponse> responses = new ArrayList<>();
        private final List<ByteString> completed = new ArrayList<>();

        /** The data that the receiver should have stored for each snapshot, keyed by term and index. */
        private final Map<String, ByteString> contents = new HashMap<>();

        private int requests;
        private String id = "";
        private String snapshot = "";
        private String completedId = "";

        Script(UploadFixture receiver) {
            this.receiver = receiver;
        }

        private ByteString content() {
            return contents.getOrDefault(snapshot, ByteString.EMPTY);
        }

        private static String digest(ByteString bytes) {
            return TestSnapshots.digest(bytes.toByteArray());
        }

        void run(String line) {
            List<String> fields = List.of(line.split("\\|", -1));
            try {
                switch (fields.get(0)) {
                    case "o" ->
                        offer(headers(fields, UploadHeaders.SNAPSHOT, UploadHeaders.LENGTH)
                                .offer());
                    case "p" ->
                        part(fields, ByteString.copyFrom(fields.get(fields.size() - 1), StandardCharsets.ISO_8859_1));
                    case "m" -> part(fields, UploadFixture.trailer(UploadFixture.message(1)));
                    case "c" -> complete(fields);
                    case "d" -> request(new Cancel(id), response -> {});
                    case "r" -> receiver.restart();
                    case "t" -> receiver.pass(Duration.ofSeconds(20));
                    default ->
                        headers(fields, "Location", UploadHeaders.OFFSET, UploadHeaders.DIGEST)
                                .accepted();
                }
            } catch (IllegalArgumentException invalid) {
                assertThat(invalid.getMessage()).contains(": expected ");
            }
            receiver.pass(Duration.ZERO);
        }

        private static UploadHeaders headers(List<String> fields, String... names) {
            return new UploadHeaders(name -> {
                int at = 1 + Arrays.asList(names).indexOf(name);
                return at > 0 && at < fields.size() ? fields.get(at) : null;
            });
        }

        private static boolean has(List<String> fields, int at) {
            return at < fields.size() && !fields.get(at).isEmpty();
        }

        private long offset(List<String> fields) {
            return has(fields, 1)
                    ? headers(fields, UploadHeaders.OFFSET).offset()
                    : content().size();
        }

        private void request(UploadRequest request, Consumer<UploadResponse> then) {
            requests++;
            receiver.uploads.handle(receiver.sender, request, response -> {
                responses.add(response);
                then.accept(response);
            });
        }

        private void offer(UploadRequest.Offer offer) {
            request(offer, response -> {
                if (response instanceof Accepted accepted) {
                    id = accepted.id();
                    snapshot = UploadHeaders.snapshot(offer);
                    if (accepted.offset() == 0) {
                        contents.remove(snapshot);
                    }
                }
            });
            int before = responses.size();
            receiver.pass(Duration.ZERO);
            responses.subList(before, responses.size()).stream()
                    .filter(Accepted.class::isInstance)
                    .map(Accepted.class::cast)
                    .forEach(accepted -> assertThat(accepted.digest()).isEqualTo(digest(content())));
        }

        private void part(List<String> fields, ByteString body) {
            if (body.size() > 64 << 10) {
                // The model assumes that a part is one block, which is stored completely or not at all.
                return;
            }
            byte[] block = TestSnapshots.partBody(body.toByteArray());
            if (has(fields, 2) && block.length > 0) {
                block[Math.floorMod(fields.get(2).hashCode(), block.length)] ^= 1;
            }
            String of = snapshot;
            request(new PartData(id, offset(fields), 0, ByteBuffer.wrap(block), true), response -> {
                if (response == Status.DONE) {
                    contents.merge(of, body, ByteString::concat);
                }
            });
        }

        private void complete(List<String> fields) {
            ByteString content = content();
            String digest =
                    has(fields, 2) ? headers(fields, "", UploadHeaders.DIGEST).digest() : digest(content);
            request(new Complete(id, offset(fields), digest), response -> {
                if (response == Status.DONE && !id.equals(completedId)) {
                    completedId = id;
                    int end = content.size() - Long.BYTES;
                    completed.add(content.substring(
                            0,
                            end
                                    - (int) content.substring(end)
                                            .asReadOnlyByteBuffer()
                                            .getLong()));
                }
            });
        }
    }
}
