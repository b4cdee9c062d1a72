package dev.rafthttp.internal.client;

import java.security.Security;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The number of bytes after which the JDK updates the keys of a TLS 1.3 connection.
 *
 * <p>WIRE: once it has read that many, the JDK sends a KeyUpdate for every record until the other end responds. An etcd member
 * does not read a connection on which it writes a stream, so these pile up, and then the stream stalls. Such a stream is
 * therefore reopened well before the limit.
 */
final class KeyLimit {
    private static final Pattern LIMIT = Pattern.compile("(?i)KeyUpdate\\s+(2\\^)?(\\d{1,18})");

    /** In this JVM: 2^37, unless the security property {@code jdk.tls.keyLimits} was changed. */
    static final long BYTES = parse(Objects.requireNonNullElse(Security.getProperty("jdk.tls.keyLimits"), ""));

    private KeyLimit() {}

    /** The lowest limit in a value such as {@code AES/GCM/NoPadding KeyUpdate 2^37, …}; the largest long if it has none. */
    static long parse(String limits) {
        return LIMIT.matcher(limits)
                .results()
                .mapToLong(limit -> {
                    long number = Long.parseLong(limit.group(2));
                    return limit.group(1) == null ? number : 1L << Math.min(number, Long.SIZE - 2);
                })
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
