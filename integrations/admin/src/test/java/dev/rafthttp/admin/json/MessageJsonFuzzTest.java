package dev.rafthttp.admin.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the JSON message parser and printer. */
public class MessageJsonFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 10_000;

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, MessageJsonFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldRoundTripOrRejectArbitraryInput(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        Message message;
        try {
            message = input.length > 0 && input[0] == '{'
                    ? MessageJson.parse(ByteBuffer.wrap(input))
                    : Message.parseFrom(input);
        } catch (IllegalArgumentException | InvalidProtocolBufferException rejected) {
            assertThat(rejected.getMessage()).isNotBlank();
            return;
        }
        String json = MessageJson.print(message);
        assertThat(json).doesNotContain("\n");
        Message again = MessageJson.parse(ByteBuffer.wrap(json.getBytes(StandardCharsets.UTF_8)));
        if (!again.equals(message)) {
            throw new AssertionError(
                    "round trip changed the message from\n" + json + "\nto\n" + MessageJson.print(again));
        }
    }
}
