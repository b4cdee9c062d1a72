package dev.rafthttp.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.tls.PeerTls;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests CRL parsing and revocation checks. */
class RevokedCertificatesTest {
    private static final Date THEN = Date.from(Instant.parse("2020-01-01T00:00:00Z"));

    private final TestCa ca = new TestCa("ca");
    private final TestCa other = new TestCa("other");
    private final X509Certificate one = ca.issue("one", "127.0.0.1").certificate();
    private final X509Certificate two = ca.issue("two", "127.0.0.1").certificate();

    private static byte[] pem(X509CRL... lists) {
        StringBuilder text = new StringBuilder("Certificate Revocation List (CRL):\n");
        for (X509CRL list : lists) {
            text.append(TestCa.pem(list));
        }
        return text.toString().getBytes(StandardCharsets.US_ASCII);
    }

    private RevokedCertificates read(byte[] content) throws InvalidPemException {
        return RevokedCertificates.read(content, List.of(ca.certificate()));
    }

    private void assertOnlyOneIsRevoked(byte[] content) throws InvalidPemException {
        RevokedCertificates revoked = read(content);

        assertThat(revoked.rejection(one)).isPresent();
        assertThat(revoked.rejection(two)).isEmpty();
    }

    @Test
    void shouldReadPemAndDerCrlFiles() throws Exception {
        X509CRL list = ca.revoke(one);
        X509CRL ofOther = other.revoke();
        ByteArrayOutputStream both = new ByteArrayOutputStream();
        both.writeBytes(ofOther.getEncoded());
        both.writeBytes(list.getEncoded());

        assertOnlyOneIsRevoked(pem(list));
        assertOnlyOneIsRevoked(pem(ofOther, list));
        assertOnlyOneIsRevoked(list.getEncoded());
        assertOnlyOneIsRevoked(both.toByteArray());
        both.write('\n');
        assertOnlyOneIsRevoked(both.toByteArray());
    }

    @Test
    void shouldApplyCrlWhenItIsLargeAndExpired(@TempDir Path directory) throws Exception {
        X509v2CRLBuilder list = new JcaX509v2CRLBuilder(ca.certificate(), THEN).setNextUpdate(THEN);
        for (long i = 1; i <= 30_000; i++) {
            list.addCRLEntry(BigInteger.valueOf(i).shiftLeft(64), THEN, CRLReason.superseded);
        }
        list.addCRLEntry(one.getSerialNumber(), THEN, CRLReason.keyCompromise);
        Path file = Files.write(directory.resolve("large.crl"), ca.sign(list).getEncoded());

        TlsMaterial material = TlsMaterial.load(ca.mutual(directory, "member", "127.0.0.1").toBuilder()
                .crl(file)
                .build());

        assertThat(Files.size(file)).isGreaterThan(1 << 20);
        assertThat(material.handshakeRejectionReason(new X509Certificate[] {one}))
                .isPresent();
        assertThat(material.handshakeRejectionReason(new X509Certificate[] {two}))
                .isEmpty();
    }

    @Test
    void shouldApplyEntriesToNamedIssuerWhenCrlIsIndirect() throws Exception {
        Extensions issuer = new Extensions(Extension.create(
                Extension.certificateIssuer, true, new GeneralNames(new GeneralName(new X500Name("CN=ca")))));
        X509v2CRLBuilder list = new JcaX509v2CRLBuilder(other.certificate(), THEN)
                .addCRLEntry(two.getSerialNumber(), THEN, CRLReason.superseded)
                .addCRLEntry(one.getSerialNumber(), THEN, CRLReason.superseded)
                .addCRLEntry(BigInteger.TEN, THEN, issuer)
                .addCRLEntry(one.getSerialNumber(), THEN, CRLReason.superseded);

        assertOnlyOneIsRevoked(other.sign(list).getEncoded());
    }

    @Test
    void shouldIgnoreSerialNumberRevokedByAnotherCa() throws Exception {
        X509Certificate ofOther = other.issue("any", "127.0.0.1").certificate();
        RevokedCertificates revoked = read(pem(other.revoke(ofOther)));

        assertThat(ofOther.getSerialNumber()).isEqualTo(one.getSerialNumber());
        assertThat(revoked.rejection(one)).isEmpty();
        assertThat(revoked.rejection(ofOther)).isPresent();
    }

    @Test
    void shouldReportCertificateAndIssuerWhenRevoked() throws Exception {
        assertThat(read(pem(ca.revoke(one))).rejection(one))
                .hasValueSatisfying(text -> assertThat(text)
                        .startsWith("certificate for \"CN=one\" (serial number 2, SANs IP:127.0.0.1) was revoked at ")
                        .endsWith(" by CN=ca"));
    }

    @Test
    void shouldReportCauseWhenCrlFileIsInvalid() throws Exception {
        byte[] der = ca.revoke(one).getEncoded();
        X509CRL forged = new TestCa("ca").revoke();

        assertProblem(new byte[0], "contains no CRL");
        assertProblem(ca.pem().getBytes(StandardCharsets.US_ASCII), "contains no CRL");
        assertProblem(Arrays.copyOf(der, der.length - 1), "contains a malformed CRL: ");
        assertProblem(Arrays.copyOf(pem(ca.revoke(one)), 200), "is truncated: missing END line");
        assertProblem(Arrays.copyOf(der, der.length + 1), "contains a malformed CRL: ");
        assertProblem(Arrays.copyOf(der, RevokedCertificates.MAX_DER_BYTES + 1), "contains more than ");
        assertProblem(pem(forged), "contains a CRL from CN=ca with an invalid signature");
    }

    private static byte[] concat(byte[] first, byte[] second) {
        byte[] both = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, both, first.length, second.length);
        return both;
    }

    @Test
    void shouldApplySecondCrlWhenItIsIndentedOrAmongComments() throws Exception {
        String first = TestCa.pem(other.revoke());
        String second = TestCa.pem(ca.revoke(one));
        String disabled = TestCa.pem(ca.revoke(two)).replaceAll("(?m)^", "# ");

        for (String text : List.of(
                first + " " + second,
                first + second.indent(4),
                first + "\t" + second.replace("\n", "\r\n"),
                first.strip() + second,
                "\uFEFF" + first + "\uFEFF  " + second,
                "0 revoked in Århus\n" + first + "----- 東京 -----\n" + second + "--- end of file",
                first + ca.pem() + second + disabled)) {
            assertOnlyOneIsRevoked(text.getBytes(StandardCharsets.UTF_8));
        }
    }

    @Test
    void shouldReportPositionWhenSecondCrlIsBinaryOrUnreadable() throws Exception {
        byte[] first = TestCa.pem(other.revoke()).getBytes(StandardCharsets.US_ASCII);
        long line = TestCa.pem(other.revoke()).lines().count() + 1;
        String second = TestCa.pem(ca.revoke(one));
        List<byte[]> appended = new ArrayList<>(List.of(
                ca.revoke(one).getEncoded(),
                second.getBytes(StandardCharsets.UTF_16),
                second.getBytes(StandardCharsets.UTF_16LE),
                new byte[] {(byte) 0xff}));
        Stream.of(
                        "> " + second,
                        "-----BEG",
                        second.substring(1),
                        second.replace("X509 CRL", "CRL"),
                        second.replace("X509 CRL", "CERTIFICATE"),
                        second.replace("-----", "\u2014"),
                        second.replace("\nMI", "\n*I"),
                        second.replace("\nMI", "\nMA"),
                        second.substring(0, 100) + second,
                        second.replaceAll("-----.*\\R", ""),
                        second.replaceAll("(?m)^[^-].*\\R", ""))
                .forEach(text -> appended.add(text.getBytes(StandardCharsets.UTF_8)));

        assertThat(appended)
                .allSatisfy(bytes -> assertThatThrownBy(() -> read(concat(first, bytes)))
                        .hasMessageMatching("(?s).* \\(line (" + line + "|" + (line + 1) + "), offset \\d+\\)"));
        assertThatThrownBy(() -> read(concat(first, appended.get(0))))
                .hasMessageEndingWith("(line " + line + ", offset " + first.length + ")");
    }

    @Test
    void shouldRejectOtherFormsAfterDerOrAfterCommentWithoutNewline() throws Exception {
        byte[] der = other.revoke().getEncoded();
        String second = TestCa.pem(ca.revoke(one));

        assertProblem(concat(der, pem(ca.revoke(one))), "contains data that is not UTF-8 text");
        assertProblem(concat(der, second.getBytes(StandardCharsets.UTF_16LE)), "contains a malformed CRL: ");
        assertProblem(second.getBytes(StandardCharsets.UTF_16), "contains data that is not UTF-8 text");
        assertProblem(
                concat(pem(other.revoke()), ("# next" + second).getBytes(StandardCharsets.UTF_8)),
                "contains a PEM block without a valid BEGIN line");
    }

    @Test
    void shouldKeepPreviousCrlsWhenReloadedFileMixesForms(@TempDir Path directory) throws Exception {
        Path file = Files.write(directory.resolve("revoked.crl"), pem(ca.revoke(one)));
        TlsLoader loader = new TlsLoader(ca.mutual(directory, "member", "127.0.0.1").toBuilder()
                .crl(file)
                .build());

        Files.write(file, concat(pem(other.revoke()), ca.revoke(one).getEncoded()));

        assertThat(loader.reload()).isFalse();
        assertThat(loader.errors()).singleElement().asString().contains("not UTF-8 text", "offset");
        assertThat(loader.material().handshakeRejectionReason(new X509Certificate[] {one}))
                .isPresent();
    }

    private void assertProblem(byte[] content, String problem) {
        assertThatThrownBy(() -> read(content))
                .isInstanceOfSatisfying(
                        InvalidPemException.class, e -> assertThat(e.problem()).startsWith(problem));
    }

    @Test
    void shouldDetectCrlFileChange(@TempDir Path directory) throws Exception {
        Path file = Files.write(directory.resolve("revoked.crl"), ca.revoke().getEncoded());
        PeerTls tls = ca.mutual(directory, "member", "127.0.0.1").toBuilder()
                .crl(file)
                .build();
        TlsLoader loader = new TlsLoader(tls);

        assertThat(loader.reload()).isFalse();
        Files.write(file, ca.revoke(one).getEncoded());
        assertThat(loader.reload()).isTrue();
        Files.delete(file);
        assertThat(TlsErrors.in(tls))
                .singleElement()
                .satisfies(error -> assertThat(error.toString())
                        .startsWith("CRL file " + file + " does not exist; expected a PEM or DER file"));
    }

    /**
     * An expired certificate does not close an open connection, so that a cluster survives a missed renewal. A revoked
     * certificate must close the connection even if it has also expired.
     */
    @Test
    void shouldRejectOpenConnectionWhenExpiredCertificateIsRevoked(@TempDir Path directory) throws Exception {
        X509Certificate expired = ca.issueExpired("forgotten", "127.0.0.1").certificate();
        X509Certificate revoked = ca.issueExpired("stolen", "127.0.0.1").certificate();
        Path file =
                Files.write(directory.resolve("revoked.crl"), ca.revoke(revoked).getEncoded());
        TlsMaterial material = TlsMaterial.load(ca.mutual(directory, "member", "127.0.0.1").toBuilder()
                .crl(file)
                .build());

        assertThat(material.rejection(new X509Certificate[] {expired}, false)).isEmpty();
        assertThat(material.rejection(new X509Certificate[] {revoked}, false))
                .hasValueSatisfying(reason -> assertThat(reason).contains("was revoked at"));
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true"})
    void shouldRejectCertificateWhenIntermediateCaIsRevoked(
            boolean isTrusted, boolean isPresented, @TempDir Path directory) throws Exception {
        TestCa intermediate = ca.intermediate("intermediate");
        X509Certificate leaf = intermediate.issue("leaf", "127.0.0.1").certificate();
        X509Certificate[] chain =
                isPresented ? new X509Certificate[] {leaf, intermediate.certificate()} : new X509Certificate[] {leaf};
        PeerTls tls = ca.mutual(directory, "member", "127.0.0.1");
        Files.writeString(tls.trustedCaFile().orElseThrow(), ca.pem() + (isTrusted ? intermediate.pem() : ""));
        Path file = Files.write(directory.resolve("revoked.crl"), pem(ca.revoke(intermediate.certificate())));

        TlsMaterial revoking = TlsMaterial.load(tls.toBuilder().crl(file).build());

        assertThat(TlsMaterial.load(tls).handshakeRejectionReason(chain)).isEmpty();
        assertThat(List.of(revoking.handshakeRejectionReason(chain), revoking.rejection(chain, true)))
                .allSatisfy(reason -> assertThat(reason.orElseThrow()).contains("CN=intermediate", "was revoked"));
    }
}
