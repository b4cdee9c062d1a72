package dev.rafthttp.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.spi.Compression;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExtensionsTest {
    private static final Compression DEFLATE = new CountedDeflate();

    private final TestConfig writer = TestConfig.of(new MemberId(1), new ClusterId(1));
    private final TestConfig reader = TestConfig.of(new MemberId(2), new ClusterId(1));

    @ParameterizedTest
    @CsvSource({
        "AUTO, false, AUTO, false, true",
        "AUTO, true, AUTO, true, false",
        "AUTO, true, AUTO, false, true",
        "AUTO, false, AUTO, true, true",
        "ON, true, OFF, true, true",
        "OFF, true, ON, true, true",
        "OFF, false, AUTO, false, true",
        "OFF, false, AUTO, true, false",
        "OFF, false, OFF, false, false"
    })
    void shouldUseChecksumsWhenRequestedByEitherSide(
            Checksums writerChecksums,
            boolean writerHasTls,
            Checksums readerChecksums,
            boolean readerHasTls,
            boolean expected) {
        writer.checksums(writerChecksums);
        reader.checksums(readerChecksums);

        Extensions agreed = negotiate(writerHasTls, readerHasTls);

        assertThat(agreed.hasChecksums()).isEqualTo(expected);
        assertThat(agreed.hasBlocks()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true"})
    void shouldCompressOnlyWhenBothSidesSupportAlgorithm(boolean writerSupports, boolean readerSupports) {
        if (writerSupports) {
            writer.compression(DEFLATE);
        }
        if (readerSupports) {
            reader.compression(DEFLATE);
        }

        assertThat(negotiate(true, true).hasBlocks()).isEqualTo(writerSupports && readerSupports);
    }

    @ParameterizedTest
    @CsvSource({"5000, 5000, true", "60000, 5000, true", "5000, 2000, false", "2000, 5000, false"})
    void shouldDisableQuietExtensionWhenEitherTimeoutIsShort(long writerMillis, long readerMillis, boolean expected) {
        writer.streamTimeout(Duration.ofMillis(writerMillis));
        reader.streamTimeout(Duration.ofMillis(readerMillis));

        assertThat(negotiate(false, false).isQuiet()).isEqualTo(expected);
    }

    @Test
    void shouldUseNoExtensionsWhenPeerListsNone() {
        TransportConfig config =
                writer.compression(DEFLATE).checksums(Checksums.ON).build();

        assertThat(Extensions.offer(config, false).header()).contains("full-acks, quiet, groups, crc32c, deflate");
        assertThat(Extensions.offer(config, false).retain(token -> false)).isEqualTo(Extensions.NONE);
        assertThat(Extensions.pick(config, false, token -> false)).isEqualTo(Extensions.NONE);
        assertThat(Extensions.NONE.header()).isEmpty();
    }

    @Test
    void shouldIgnoreUnsolicitedExtensions() {
        Extensions offer = Extensions.offer(writer.build(), true);

        assertThat(offer.retain(Set.of("crc32c", "deflate")::contains)).isEqualTo(Extensions.NONE);
    }

    private Extensions negotiate(boolean writerHasTls, boolean readerHasTls) {
        Extensions offer = Extensions.offer(writer.build(), writerHasTls);
        Extensions picked = Extensions.pick(reader.build(), readerHasTls, tokensOf(offer));
        assertThat(offer.retain(tokensOf(picked))).as("writer's extensions").isEqualTo(picked);
        return picked;
    }

    private static Predicate<String> tokensOf(Extensions extensions) {
        return List.of(extensions.header().orElse("").split(", ", -1))::contains;
    }
}
