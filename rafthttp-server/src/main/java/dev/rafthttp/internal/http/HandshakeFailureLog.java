package dev.rafthttp.internal.http;

import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.tls.PeerNotAllowedException;
import java.io.EOFException;
import java.net.SocketAddress;
import java.net.SocketException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;

/** Counts and logs failed inbound TLS handshakes, with a separate rate limit for each reason. Thread-safe. */
final class HandshakeFailureLog implements SslHandshakeListener {
    /** Maximum logged length of a TLS error, which may quote an untrusted certificate. */
    private static final int MAX_LOGGED_CHARS = 400;

    /** A pattern that never matches. */
    private static final String NEVER = "(?!)";

    private final LongAdder count = new LongAdder();
    private final RateLimitedLogger log;

    /**
     * The cause of a handshake failure. Most causes are identified by the exception message, because the JDK has no
     * exception types for them.
     */
    private enum Reason {
        NOT_ALLOWED("client certificate is not allowed", NEVER),
        REVOKED("client certificate is revoked", NEVER),
        EXPIRED("client certificate has expired", NEVER),
        NOT_YET_VALID("client certificate is not yet valid", NEVER),
        NO_CERTIFICATE("no client certificate from a trusted CA", "empty client certificate chain"),
        UNTRUSTED("client certificate is not trusted", "certificate for "),
        // A timeout, a shutdown and a rejection without an alert look the same from here.
        CLOSED(
                "client closed the connection during the handshake; see the client's log for the cause",
                "user_canceled|close_notify"),
        REJECTED_BY_CLIENT("client rejected the server certificate or TLS version", "received fatal alert"),
        NO_TLS("client sent plaintext; check that its URL uses https", "plaintext connection"),
        OTHER("handshake failed", "");

        private final String text;
        private final Pattern pattern;

        Reason(String text, String pattern) {
            this.text = text;
            this.pattern = Pattern.compile(pattern, Pattern.CASE_INSENSITIVE);
        }

        static Reason of(Throwable failure, String detail) {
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
            // The C library translates "Broken pipe", so recognize a socket's failure by its type.
            if (failure.getCause() instanceof EOFException || failure.getCause() instanceof SocketException) {
                return CLOSED;
            }
            return Arrays.stream(values())
                    .filter(reason -> reason.pattern.matcher(detail).find())
                    .findFirst()
                    .orElse(OTHER);
        }
    }

    HandshakeFailureLog(LongSupplier nanoTime) {
        this.log = new RateLimitedLogger(HandshakeFailureLog.class, nanoTime);
    }

    @Override
    public void handshakeFailed(Event event, Throwable failure) {
        SocketAddress from = event.getEndPoint().getRemoteSocketAddress();
        // The address is null if the connection was closed locally, in which case there is nothing more to log.
        if (from != null) {
            log(from, failure);
        }
    }

    void log(SocketAddress from, Throwable failure) {
        count.increment();
        String message = failure.getMessage();
        String detail = LogText.oneLine(message == null ? Failures.brief(failure) : message);
        Reason reason = Reason.of(failure, detail);
        String truncated = LogText.shortened(detail, MAX_LOGGED_CHARS);
        log.forReason(reason).warn("rejected TLS connection from {}: {} ({})", from, reason.text, truncated);
    }

    long count() {
        return count.sum();
    }
}
