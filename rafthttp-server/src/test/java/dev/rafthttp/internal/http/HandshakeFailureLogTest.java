package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import javax.net.ssl.SSLHandshakeException;
import org.eclipse.jetty.io.EofException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandshakeFailureLogTest {
    private final VirtualScheduler scheduler = new VirtualScheduler();
    private final HandshakeFailureLog handshakes = new HandshakeFailureLog(scheduler::nanoTime);
    private final LogLines log = LogLines.of(HandshakeFailureLog.class);

    @AfterEach
    void close() {
        log.close();
    }

    private void failHandshake(String message) {
        handshakes.log(new InetSocketAddress("192.0.2.7", 4711), new SSLHandshakeException(message));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "Empty client certificate chain | no client certificate from a trusted CA",
                "(certificate_required) Empty client certificate chain | no client certificate from a trusted CA",
                "certificate for CN=a was issued by CA CN=b, which is not trusted | client certificate is not trusted",
                "(certificate_unknown) certificate for CN=a failed validation:"
                        + " no path | client certificate is not trusted",
                "Received fatal alert: certificate_unknown | client rejected the server certificate",
                "Unrecognized SSL message, plaintext connection? | client sent plaintext",
                "Received fatal alert: user_canceled | client closed the connection during the handshake",
                "Received close_notify during handshake | client closed the connection during the handshake",
                "anything else | handshake failed",
            })
    void shouldLogReasonForHandshakeFailure(String message, String reason) {
        failHandshake(message);

        assertThat(log.warnings())
                .singleElement()
                .asString()
                .startsWith("rejected TLS connection from /192.0.2.7:4711: " + reason)
                .endsWith(" (" + message + ")");
    }

    @Test
    void shouldRateLimitEachReasonSeparately() {
        for (int i = 0; i < 3; i++) {
            failHandshake("Empty client certificate chain");
            failHandshake("certificate for CN=a is refused");
        }
        scheduler.advance(Duration.ofSeconds(5));
        failHandshake("Empty client certificate chain");

        assertThat(log.warnings())
                .satisfiesExactly(
                        line -> assertThat(line)
                                .contains("no client certificate")
                                .doesNotContain("suppressed"),
                        line -> assertThat(line).contains("not trusted").doesNotContain("suppressed"),
                        line -> assertThat(line)
                                .contains("no client certificate")
                                .endsWith("(2 similar messages suppressed)"));
    }

    @Test
    void shouldSanitizeAndTruncateErrorText() {
        failHandshake("certificate for CN=evil\n2026 ERROR \u001b[31mforged" + "x".repeat(10_000));

        assertThat(log.warnings())
                .singleElement()
                .asString()
                .hasSizeLessThan(600)
                .doesNotContain("\n", "\u001b");
    }

    @Test
    void shouldRecognizeClosedConnectionWhenErrorTextIsTranslated() {
        EofException write = new EofException(new IOException("Tubo roto"));

        handshakes.log(
                new InetSocketAddress("192.0.2.7", 1), new SSLHandshakeException(write.getMessage()).initCause(write));

        assertThat(log.warnings())
                .singleElement()
                .asString()
                .contains("client closed the connection")
                .doesNotContain("certificate");
    }

    @Test
    void shouldLogExceptionTypeWhenMessageIsMissing() {
        handshakes.log(new InetSocketAddress("192.0.2.7", 1), new IOException());

        assertThat(log.warnings()).singleElement().asString().contains("handshake failed (unexpected IOException at ");
    }
}
