package dev.rafthttp.internal.client;

import java.security.Security;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The number of bytes after which the JDK updates the keys of a TLS 1.3 connection.
 *
 * <p>WIRE: after reading that many bytes, the JDK sends a KeyUpdate for every record until the peer responds. etcd
 * never reads from a connection on which it writes a stream, so these messages accumulate until the stream stalls. Such
 * streams are therefore reopened well before the limit.
 */
final class KeyLimit {
    private static final Pattern LIMIT = Pattern.compile("(?i)KeyUpdate\\s+(2\\^)?(\\d{1,18})");

    /** The limit in this JVM: 2^37 bytes, unless overridden by the {@code jdk.tls.keyLimits} security property. */
    static final long BYTES = parse(Objects.requireNonNullElse(Security.getProperty("jdk.tls.keyLimits"), ""));

    private KeyLimit() {}

    /**
     * Returns the lowest limit in a value such as {@code AES/GCM/NoPadding KeyUpdate 2^37, …}, or {@link
     * Long#MAX_VALUE} if there is none.
     */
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
