package dev.rafthttp.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.tls.PeerTls;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reloads large CRLs in a JVM whose memory budget is exhausted. */
@Tag("stress")
class CrlMemoryIT {
    private final TestCa ca = new TestCa("ca");

    @TempDir
    private Path directory;

    /** Short serial numbers need the most heap per byte. */
    @ParameterizedTest
    @CsvSource({"0, 22, false", "1, 36, false", "1, 36, true"})
    void shouldSurviveReloadsWhenCrlIsAtSizeLimit(int reason, int entryBytes, boolean isIndirect) throws Exception {
        long limit = RevokedCertificates.MAX_DER_BYTES * (123L << 20) / MemoryBudget.HEAP_BYTES;
        write(8, limit / entryBytes, 3, reason, isIndirect);

        assertThat(reload("-Xmx128m")).contains("loaded 8");
    }

    @Test
    void shouldLoadThirtyThousandEntriesWithHeapThatErrorNames() throws Exception {
        write(2, 30_000, 20, CRLReason.superseded, false);

        assertThat(reload("-Xmx256m")).contains("loaded 2");
        for (String tooSmall : List.of("-Xmx48m", "-Xmx128m")) {
            assertThat(reload(tooSmall)).contains("set -Xmx222m");
        }
        assertThat(reload("-Xmx222m")).contains("loaded 2");
    }

    private void write(int versions, long entries, int serialBytes, int reason, boolean isIndirect) throws Exception {
        Files.writeString(directory.resolve("ca"), ca.pem());
        Date date = Date.from(Instant.EPOCH);
        X509v2CRLBuilder list = new JcaX509v2CRLBuilder(ca.certificate(), date);
        if (isIndirect) {
            GeneralNames issuer = new GeneralNames(new GeneralName(new X500Name("CN=other")));
            list.addCRLEntry(
                    BigInteger.TEN, date, new Extensions(Extension.create(Extension.certificateIssuer, true, issuer)));
        }
        for (long i = 0; i < entries; i++) {
            list.addCRLEntry(BigInteger.valueOf(i).setBit(8 * serialBytes - 2), date, reason);
        }
        for (int i = 0; i < versions; i++) {
            list.addCRLEntry(BigInteger.valueOf(i + 1L), date, reason);
            Files.write(directory.resolve("crl" + i), ca.sign(list).getEncoded());
        }
    }

    private String reload(String heap) {
        return Jvm.main(List.of(heap, "-XX:+UseSerialGC"), Reloader.class, List.of(directory.toString()))
                .check();
    }

    /** Loads each version of the CRL, and retains a context for it, as an open connection does. */
    static final class Reloader {
        private static final int OTHER_HEAP_BYTES = 12 << 20;
        private static final List<Object> RETAINED = new ArrayList<>();

        private Reloader() {}

        public static void main(String[] args) throws Exception {
            RETAINED.add(new byte[(int) (MemoryBudget.ofProcess().maxBytes() + OTHER_HEAP_BYTES) >> 16][1 << 16]);
            Path file = Path.of(args[0], "crl");
            Files.copy(Path.of(args[0], "crl0"), file, StandardCopyOption.REPLACE_EXISTING);
            try {
                TlsLoader loader = new TlsLoader(PeerTls.trustOnly(Path.of(args[0], "ca")).toBuilder()
                        .crl(file)
                        .build());
                int loaded = 1;
                for (int i = 1; Files.exists(Path.of(args[0], "crl" + i)); i++) {
                    RETAINED.add(loader.material().newContext());
                    Files.copy(Path.of(args[0], "crl" + i), file, StandardCopyOption.REPLACE_EXISTING);
                    loaded += loader.reload() ? 1 : 0;
                }
                System.out.println("loaded " + loaded);
            } catch (TlsFilesException e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
