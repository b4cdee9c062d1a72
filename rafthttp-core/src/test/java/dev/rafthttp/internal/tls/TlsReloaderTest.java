package dev.rafthttp.internal.tls;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.rafthttp.TlsStatus.Kind;
import dev.rafthttp.TlsStatus.Problem;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestCa.Issued;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.ManualExecutor;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class TlsReloaderTest {
    private final VirtualScheduler scheduler = new VirtualScheduler();
    private final ManualExecutor executor = new ManualExecutor();
    private final TestCa ca = new TestCa("ca");
    private final LogLines log = LogLines.of(TlsReloader.class);
    private final List<SSLContext> contexts = new ArrayList<>();

    @TempDir
    private Path directory;

    private PeerTls files;
    private TlsReloader reloader;

    @BeforeEach
    void start() throws Exception {
        files = ca.mutual(directory, "member", "127.0.0.1");
        reloader = new TlsReloader(files, scheduler, executor);
        reloader.follow(contexts::add);
        reloader.start();
    }

    @AfterEach
    void close() {
        log.close();
    }

    /** Advances the clock through several reload checks. */
    private void pass() {
        for (int i = 0; i < 5; i++) {
            scheduler.advance(Duration.ofNanos(TlsReloader.INTERVAL_NANOS));
            executor.runAll();
        }
    }

    private List<String> errors() {
        return log.all().stream()
                .filter(event -> event.getLevel() == Level.ERROR)
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    private void write(Path file, String content) throws IOException {
        Files.writeString(file, content);
    }

    @Test
    void shouldNotReloadWhenFilesAreUnchanged() throws Exception {
        write(certFile(files), Files.readString(certFile(files)));

        pass();

        assertThat(contexts).hasSize(1);
        assertThat(log.all()).isEmpty();
    }

    @Test
    void shouldReloadOnceWhenCertificateAndKeyChange() {
        ca.mutual(directory, "member", "127.0.0.1");

        pass();

        assertThat(contexts).hasSize(2).doesNotHaveDuplicates();
        assertThat(log.all())
                .singleElement()
                .satisfies(event ->
                        assertThat(event.getFormattedMessage()).startsWith("reloaded TLS certificate CN=member"));
    }

    @Test
    @DisabledOnOs(
            value = OS.WINDOWS,
            disabledReason = "Windows creates symbolic links only with a privilege, and Wine never")
    void shouldReloadWhenSymlinkTargetChanges() throws Exception {
        // Mimic a Kubernetes secret mount: each file links to ..data/FILE, and the ..data symlink is swapped.
        Path mounted = Files.createDirectory(directory.resolve("mounted"));
        for (String version : List.of("1", "2")) {
            ca.mutual(Files.createDirectory(mounted.resolve(version)), "m", "127.0.0.1");
        }
        Path data = Files.createSymbolicLink(mounted.resolve("..data"), Path.of("1"));
        for (String file : List.of("m.pem", "m.key", "m-ca.pem")) {
            Files.createSymbolicLink(mounted.resolve(file), Path.of("..data", file));
        }
        List<SSLContext> seen = new ArrayList<>();
        TlsReloader other = new TlsReloader(
                PeerTls.mutual(mounted.resolve("m.pem"), mounted.resolve("m.key"), mounted.resolve("m-ca.pem")),
                scheduler,
                executor);
        other.follow(seen::add);
        other.start();

        Files.delete(data);
        Files.createSymbolicLink(data, Path.of("2"));
        pass();

        assertThat(seen).hasSize(2);
    }

    @Test
    @ExpectedErrors("TLS problem")
    void shouldKeepOldContextAndLogOnceWhenOnlyCertificateChanges() throws Exception {
        Issued renewed = ca.issue("member", "127.0.0.1");
        write(certFile(files), renewed.certificatePem());

        pass();

        assertThat(contexts).hasSize(1);
        assertThat(errors())
                .singleElement()
                .asString()
                .contains("key file " + keyFile(files) + " does not match the certificate")
                .contains("previous version stays in use");

        write(keyFile(files), renewed.keyPem());
        pass();

        assertThat(contexts).hasSize(2);
        assertThat(errors()).hasSize(1);
    }

    @Test
    @ExpectedErrors("TLS problem")
    void shouldLogAgainWhenFilesBecomeInvalidAgain() throws Exception {
        String whole = Files.readString(certFile(files));
        write(certFile(files), whole.substring(0, 50));
        pass();
        write(certFile(files), whole);
        pass();
        Files.delete(certFile(files));
        pass();
        write(certFile(files), whole);
        pass();
        Files.delete(certFile(files));
        pass();

        assertThat(contexts).hasSize(1);
        assertThat(errors())
                .satisfiesExactly(
                        line -> assertThat(line).contains("is truncated"),
                        line -> assertThat(line).contains("does not exist"),
                        line -> assertThat(line).contains("does not exist"));
    }

    @Test
    void shouldStopReloadingWhenClosed() {
        ca.mutual(directory, "member", "127.0.0.1");

        reloader.close();
        pass();

        assertThat(contexts).hasSize(1);
        assertThat(scheduler.pending()).isZero();
    }

    @Test
    void shouldReportPathWhenInitialLoadFails() throws Exception {
        Files.delete(keyFile(files));

        assertThatThrownBy(() -> new TlsReloader(files, scheduler, executor))
                .isInstanceOf(TlsFilesException.class)
                .hasMessageContaining("key file " + keyFile(files) + " does not exist");
    }

    @Test
    void shouldWarnOnceWhenOwnCertificateIsExpired() throws Exception {
        Issued expired = ca.issueExpired("member", "127.0.0.1");
        write(certFile(files), expired.certificatePem());
        write(keyFile(files), expired.keyPem());

        pass();

        assertThat(log.warnings())
                .singleElement()
                .asString()
                .contains(certFile(files) + " expired at "
                        + expired.certificate().getNotAfter().toInstant());
    }

    @Test
    @ExpectedErrors("TLS problem")
    void shouldReloadCertificateWhenCaFileIsInvalid() throws Exception {
        Path caFile = files.trustedCaFile().orElseThrow();
        Issued renewed = ca.issue("member", "127.0.0.1");
        write(caFile, "garbage");
        renewed.write(certFile(files), keyFile(files));

        pass();

        assertThat(reloader.material().certificate()).isEqualTo(renewed.certificate());
        assertThat(trusts(ca)).isTrue();
        assertThat(reloader.status().problems())
                .extracting(Problem::kind, Problem::file)
                .containsExactly(tuple(Kind.TLS_RELOAD_FAILED, caFile));

        write(caFile, ca.pem());
        pass();

        assertThat(reloader.status().problems()).isEmpty();
        assertThat(contexts).hasSize(2);
    }

    @Test
    @ExpectedErrors("TLS problem")
    void shouldReloadOtherFilesWhenServerKeyIsMissing() throws Exception {
        Path crl = Files.write(directory.resolve("crl"), ca.revoke().getEncoded());
        PeerTls all = ca.mutualWithClientCertificate(directory, "all", "127.0.0.1").toBuilder()
                .crl(crl)
                .build();
        reloader = new TlsReloader(all, scheduler, executor);
        reloader.start();
        X509Certificate server = reloader.material().certificate();
        X509Certificate stolen = ca.issue("stolen", "127.0.0.1").certificate();
        Issued client = ca.issueForPurpose("renewed", "127.0.0.1", false);
        TestCa added = new TestCa("added");

        write(certFile(all), ca.issue("all", "127.0.0.1").certificatePem());
        Files.delete(keyFile(all));
        client.write(
                all.clientCertificate().orElseThrow().certFile(),
                all.clientCertificate().orElseThrow().keyFile());
        write(all.trustedCaFile().orElseThrow(), ca.pem() + added.pem());
        Files.write(crl, ca.revoke(stolen).getEncoded());
        pass();

        assertThat(reloader.material().certificate()).isEqualTo(server);
        assertThat(reloader.material().clientCertificate()).isEqualTo(client.certificate());
        assertThat(trusts(added)).isTrue();
        assertThat(reloader.material().handshakeRejectionReason(new X509Certificate[] {stolen}))
                .isPresent();
    }

    @Test
    @ExpectedErrors("TLS problem")
    void shouldTolerateOnlyKnownDamageWhenCaFileChanges() throws Exception {
        Path caFile = files.trustedCaFile().orElseThrow();
        String damaged = new TestCa("damaged").pem().replace("MII", "!!!");
        TestCa added = new TestCa("added");
        reloader.close();
        write(caFile, damaged + ca.pem());
        reloader = new TlsReloader(files, scheduler, executor);
        reloader.start();
        assertThat(log.warnings()).singleElement().asString().contains(caFile.toString(), "certificate 1 of 2");

        write(caFile, damaged + added.pem() + ca.pem().substring(0, 100));
        pass();
        assertThat(List.of(trusts(ca), trusts(added))).containsExactly(true, false);

        write(caFile, damaged + added.pem() + ca.pem());
        pass();
        assertThat(List.of(trusts(ca), trusts(added))).containsExactly(true, true);
    }

    @Test
    void shouldStopTrustingCaWhenItsBeginLineIsCommentedOut() throws IOException {
        TestCa added = new TestCa("added");

        write(files.trustedCaFile().orElseThrow(), "# " + ca.pem() + added.pem());
        pass();

        assertThat(List.of(trusts(ca), trusts(added))).containsExactly(false, true);
        assertThat(log.warnings()).anyMatch(warning -> warning.contains("without a valid BEGIN line"));
    }

    @Test
    void shouldWarnOfSkippedBlockInCaFileOfClient() throws Exception {
        Path caFile = Files.writeString(
                directory.resolve("client-ca.pem"), ca.pem() + ca.pem().substring(0, 100));

        TlsMaterial.trustOnly(caFile);

        assertThat(log.warnings()).singleElement().asString().contains("client-ca.pem", "truncated");
    }

    @Test
    void shouldWarnOfCrlInCaFile() throws IOException {
        write(
                files.trustedCaFile().orElseThrow(),
                ca.pem() + "-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\n");

        pass();

        assertThat(log.warnings()).anyMatch(warning -> warning.contains("revokes nothing"));
    }

    private boolean trusts(TestCa issuer) {
        X509Certificate[] chain = {issuer.issue("peer", "127.0.0.1").certificate()};
        return reloader.material().handshakeRejectionReason(chain).isEmpty();
    }
}
