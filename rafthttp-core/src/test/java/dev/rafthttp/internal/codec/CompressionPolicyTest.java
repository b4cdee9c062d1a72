package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Simulates a saturated stream with configurable compressor and network speeds. */
class CompressionPolicyTest {
    private static final int PIECE = 64 << 10;

    private long now = -TimeUnit.SECONDS.toNanos(1);
    private final CompressionPolicy policy = new CompressionPolicy(now);

    /** Compressed size divided by original size. */
    private double ratio = 0.1;

    private double compressorMegabytes = 300;
    private double networkMegabytes = 12;

    @Test
    void shouldAlwaysCompressWhenNetworkIsBottleneck() {
        assertThat(compressedShare(60)).isOne();
    }

    @Test
    void shouldRarelyCompressWhenDataIsIncompressible() {
        ratio = 1;

        assertThat(compressedShare(60)).isStrictlyBetween(0.0, 0.03);
    }

    @Test
    void shouldResumeCompressingWhenDataBecomesCompressible() {
        ratio = 1;
        compressedShare(60);
        ratio = 0.1;
        compressedShare(1);

        assertThat(compressedShare(10)).isOne();
    }

    @Test
    void shouldRetryCompressionAfterDelayWhenTrafficIsLow() {
        ratio = 1;
        write();
        write();

        assertThat(policy.compresses(100, now)).isFalse();
        assertThat(policy.compresses(100, now + TimeUnit.SECONDS.toNanos(2))).isTrue();
    }

    @Test
    void shouldBackOffWhenCompressorIsBottleneck() {
        networkMegabytes = 1_000;
        assertThat(compressedShare(20)).isStrictlyBetween(0.0, 0.05);

        networkMegabytes = 12;
        compressedShare(1);
        assertThat(compressedShare(10)).isOne();
    }

    @Test
    void shouldAlmostAlwaysCompressWhenCompressionIsFaster() {
        ratio = 0.02;
        networkMegabytes = 100;

        assertThat(compressedShare(60)).isStrictlyBetween(0.995, 1.0);
    }

    @Test
    void shouldKeepCompressingAfterSingleProcessPause() {
        compressorMegabytes = 0.05;
        write();
        compressorMegabytes = 300;

        assertThat(compressedShare(5)).isOne();
    }

    private double compressedShare(int seconds) {
        long end = now + TimeUnit.SECONDS.toNanos(seconds);
        int pieces = 0;
        int compressed = 0;
        while (now < end) {
            pieces++;
            compressed += write() ? 1 : 0;
        }
        return (double) compressed / pieces;
    }

    private boolean write() {
        boolean compresses = policy.compresses(PIECE, now);
        int bytes = compresses ? (int) (PIECE * ratio) : PIECE;
        if (compresses) {
            long start = now;
            now += nanos(PIECE, compressorMegabytes);
            policy.compressed(PIECE, bytes, start, now);
        }
        long wait = nanos(bytes, networkMegabytes);
        now += wait;
        policy.waited(wait);
        return compresses;
    }

    private static long nanos(int bytes, double megabytesPerSecond) {
        return (long) (bytes * 1_000.0 / megabytesPerSecond);
    }
}
