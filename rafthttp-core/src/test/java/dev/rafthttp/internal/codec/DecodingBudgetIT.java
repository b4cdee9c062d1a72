package dev.rafthttp.internal.codec;

import static dev.rafthttp.internal.codec.DecodingBudgetTest.LIMITS;
import static dev.rafthttp.internal.codec.DecodingBudgetTest.MIB;
import static dev.rafthttp.internal.codec.DecodingBudgetTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.internal.error.FrameTooLargeException;
import java.nio.ByteBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measures what a decoder allocates before it rejects a message. */
class DecodingBudgetIT {
    private final RecordingSink sink = new RecordingSink();

    /** Empty entries and entries with an unknown field expand more than tenfold when decoded. */
    @ParameterizedTest
    @ValueSource(strings = {"", "a00601"})
    void shouldRejectEntriesWhenDecodedSizeExceedsLimit(String entry) {
        byte[] one = bytes("%016x%s".formatted(entry.length() / 2, entry));
        MsgAppV2Decoder decoder = new MsgAppV2Decoder(2, 1, LIMITS);
        decoder.decode(ByteBuffer.wrap(bytes("01%016x".formatted(200_000))), sink);

        long allocated = Allocation.of(() -> assertThatThrownBy(() -> {
                    for (int i = 0; i < 200_000; i++) {
                        decoder.decode(ByteBuffer.wrap(one), sink);
                    }
                })
                .isInstanceOf(FrameTooLargeException.class)
                .hasMessageContaining("limit of " + LIMITS.maxDecodedBytes() + " bytes"));

        assertThat(sink.frames()).isEmpty();
        // The limit is generous, because the measured allocation includes buffers, builders and discarded arrays.
        assertThat(allocated).isLessThan(100L * MIB);
    }
}
