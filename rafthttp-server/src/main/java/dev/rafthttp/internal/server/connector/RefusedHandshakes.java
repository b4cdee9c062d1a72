package dev.rafthttp.internal.server.connector;

import dev.rafthttp.internal.tls.PeerNotAllowedException;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import java.net.SocketAddress;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts and logs failed inbound TLS handshakes, with a separate rate limit for each reason. Thread-safe. */
final class RefusedHandshakes implements SslHandshakeListener {
    private static final Logger LOG = LoggerFactory.getLogger(RefusedHandshakes.class);

    /** Maximum logged length of a TLS error, which may quote an untrusted certificate. */
    private static final int SHOWN_CHARACTERS = 400;

    /** A pattern that never matches. */
    private static final String NEVER = "(?!)";

    private final LongAdder count = new LongAdder();
    private final Map<Reason, LogLimiter> logs = new EnumMap<>(Reason.class);

    /** Failures are mostly classified by message, because the JDK has no exception types for them. */
    private enum Reason {
        NOT_ALLOWED("its certificate is not among those that are allowed", NEVER),
        REVOKED("its certificate is revoked", NEVER),
        EXPIRED("its certificate has expired", NEVER),
        NOT_YET_VALID("its certificate is not valid yet", NEVER),
        NO_CERTIFICATE(
                "it presents no certificate of the trusted CA, which this member requires",
                "empty client certificate chain"),
        UNTRUSTED("its certificate is not trusted", "the certificate of"),
        REFUSES_OURS("it rejects our certificate, or every TLS version that we offer", "received fatal alert"),
        NO_TLS("it does not use TLS; it may have an http URL of this member instead of https", "plaintext connection"),
        GONE(
                "it closed the connection, perhaps because it does not trust our certificate",
                "broken pipe|connection reset"),
        OTHER("TLS failed", "");

        private final String text;
        private final Pattern words;

        Reason(String text, String words) {
            this.text = text;
            this.words = Pattern.compile(words, Pattern.CASE_INSENSITIVE);
        }

        static Reason of(Throwable failure, String said) {
            for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
                if (cause instanceof PeerNotAllowedException) {
                    return NOT_ALLOWED;
                }
                if (cause instanceof CertPathValidatorException path && path.getReason() == BasicReason.REVOKED) {
                    return REVOKED;
                }
                if (cause instanceof CertificateExpiredException) {
                    return EXPIRED;
                }
                if (cause instanceof CertificateNotYetValidException) {
                    return NOT_YET_VALID;
                }
            }
            return Arrays.stream(values())
                    .filter(reason -> reason.words.matcher(said).find())
                    .findFirst()
                    .orElse(OTHER);
        }
    }

    RefusedHandshakes(LongSupplier nanoTime) {
        for (Reason reason : Reason.values()) {
            logs.put(reason, new LogLimiter(nanoTime));
        }
    }

    @Override
    public void handshakeFailed(Event event, Throwable failure) {
        SocketAddress from = event.getEndPoint().getRemoteSocketAddress();
        // No address means a local close: the server is stopping, or ConnectionLimiter has logged the reason.
        if (from != null) {
            log(from, failure);
        }
    }

    void log(SocketAddress from, Throwable failure) {
        count.increment();
        String message = failure.getMessage();
        String said = LogText.oneLine(message == null ? Failures.brief(failure) : message);
        Reason reason = Reason.of(failure, said);
        LogLimiter log = Objects.requireNonNull(logs.get(reason));
        String shown = LogText.shortened(said, SHOWN_CHARACTERS);
        log.warn(LOG, "refused a TLS connection from {}: {} ({})", from, reason.text, shown);
    }

    long count() {
        return count.sum();
    }
}
