package dev.rafthttp.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the certificate, key and CRL parsers. */
public class TlsFilesFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 2_000;
    private static final PublicKey PUBLIC_KEY = publicKey();

    private interface Parser {
        Object parse(byte[] content) throws InvalidPemException;
    }

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, TlsFilesFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldParseOrReportErrorForCorpusInput(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        read(input, content -> Certificates.read(PemFile.parse(content), (block, problem) -> {}));
        read(input, content -> PrivateKeys.read(PemFile.parse(content), PUBLIC_KEY));
        read(input, content -> RevokedCertificates.read(content, List.of()));
    }

    private static void read(byte[] content, Parser parser) {
        try {
            assertThat(parser.parse(content)).isNotNull();
        } catch (InvalidPemException documented) {
            assertThat(documented.problem()).isNotBlank();
        }
    }

    private static PublicKey publicKey() {
        try {
            return KeyPairGenerator.getInstance("EC").generateKeyPair().getPublic();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("EC key generation is not available", e);
        }
    }
}
