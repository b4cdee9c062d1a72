package dev.rafthttp.sidecarclient;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Linux's CLOCK_BOOTTIME in nanoseconds. Unlike {@link System#nanoTime}, it advances while the machine sleeps. On other
 * systems it is {@code nanoTime}. Thread-safe.
 *
 * <p>Java can read that clock only from /proc/uptime, which is too slow for each message. So this class keeps its
 * offset from {@code nanoTime}, and measures that again whenever the wall clock jumps, as it does after every sleep.
 */
final class BootClock implements LongSupplier {
    /** Well above the resolution of the wall clock and of /proc/uptime. */
    private static final long JUMP_MILLIS = 100;

    private final LongSupplier nanoTime;
    private final LongSupplier wallMillis;
    private final Supplier<OptionalLong> uptimeNanos;
    private volatile long offsetNanos;
    private volatile long wallOffsetMillis;

    BootClock() {
        this(System::nanoTime, System::currentTimeMillis, BootClock::readUptime);
    }

    BootClock(LongSupplier nanoTime, LongSupplier wallMillis, Supplier<OptionalLong> uptimeNanos) {
        this.nanoTime = nanoTime;
        this.wallMillis = wallMillis;
        this.uptimeNanos = uptimeNanos;
        wallOffsetMillis = wallMillis.getAsLong() - nanoTime.getAsLong() / 1_000_000;
        offsetNanos = uptimeNanos.get().orElseGet(nanoTime) - nanoTime.getAsLong();
    }

    @Override
    public long getAsLong() {
        long now = nanoTime.getAsLong();
        long wallOffset = wallMillis.getAsLong() - now / 1_000_000;
        if (Math.abs(wallOffset - wallOffsetMillis) > JUMP_MILLIS) {
            measure(wallOffset);
        }
        return now + offsetNanos;
    }

    private synchronized void measure(long wallOffset) {
        // The offset never decreases, but a pause between the two readings makes it seem lower.
        uptimeNanos.get().ifPresent(uptime -> offsetNanos = Math.max(offsetNanos, uptime - nanoTime.getAsLong()));
        wallOffsetMillis = wallOffset;
    }

    private static OptionalLong readUptime() {
        try (InputStream in = new FileInputStream("/proc/uptime")) {
            String seconds = new String(in.readAllBytes(), US_ASCII).split(" ", 2)[0];
            return OptionalLong.of((long) (Double.parseDouble(seconds) * 1e9));
        } catch (IOException | NumberFormatException notLinux) {
            return OptionalLong.empty();
        }
    }
}
