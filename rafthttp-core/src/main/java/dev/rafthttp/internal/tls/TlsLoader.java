package dev.rafthttp.internal.tls;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.util.SafeFiles;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads the files of peer TLS once, and collects what is wrong with each. Used by one thread. */
final class TlsLoader {
    /** A CA bundle of a whole operating system is a quarter of this. */
    static final int MAX_FILE_BYTES = 1 << 20;

    private final PeerTls tls;
    private final Map<Path, ByteString> contents = new HashMap<>();
    private final Map<TlsFile, TlsValidationError> errors = new EnumMap<>(TlsFile.class);

    TlsLoader(PeerTls tls) {
        this.tls = tls;
    }

    TlsMaterial load() throws TlsFilesException {
        Optional<PemFile> certificatePem =
                tls.hasCertificate() ? read(TlsFile.CERTIFICATE, tls.certFile()) : Optional.empty();
        Optional<PemFile> keyPem = tls.hasCertificate() ? read(TlsFile.KEY, tls.keyFile()) : Optional.empty();
        Optional<PemFile> trustedPem = tls.trustedCaFile().flatMap(path -> read(TlsFile.TRUSTED_CA, path));
        List<X509Certificate> chain = certificates(TlsFile.CERTIFICATE, tls.certFile(), certificatePem);
        PrivateKey key = chain.isEmpty() ? null : key(keyPem, chain.get(0));
        List<X509Certificate> trusted = tls.trustedCaFile()
                .map(path -> certificates(TlsFile.TRUSTED_CA, path, trustedPem))
                .orElse(List.of());
        RevokedCertificates revoked =
                tls.crlFile().map(path -> revoked(path, trusted)).orElse(RevokedCertificates.NONE);
        if (!errors.isEmpty()) {
            throw new TlsFilesException(new ArrayList<>(errors.values()));
        }
        return new TlsMaterial(
                Map.copyOf(contents),
                chain.stream().findFirst(),
                key == null ? List.of() : List.of(new OwnCertificate(chain, key)),
                PeerTrust.of(trusted, tls.allowed(), revoked));
    }

    static byte[] content(Path path) throws IOException, InvalidPemException {
        return SafeFiles.read(path, MAX_FILE_BYTES)
                .orElseThrow(() -> new InvalidPemException("has more than " + MAX_FILE_BYTES + " bytes"));
    }

    private Optional<PemFile> read(TlsFile file, Path path) {
        return read(file, path, PemFile::parse);
    }

    private RevokedCertificates revoked(Path path, List<X509Certificate> trusted) {
        return read(TlsFile.CRL, path, content -> RevokedCertificates.read(content, trusted))
                .orElse(RevokedCertificates.NONE);
    }

    private interface Format<T> {
        T parse(byte[] content) throws InvalidPemException;
    }

    private <T> Optional<T> read(TlsFile file, Path path, Format<T> format) {
        try {
            byte[] content = content(path);
            // The first of two readings, so that a file that changes between them is loaded again.
            contents.putIfAbsent(path, ByteString.copyFrom(content));
            return Optional.of(format.parse(content));
        } catch (NoSuchFileException e) {
            error(file, path, "is not there");
        } catch (IOException e) {
            error(file, path, "cannot be read: " + e);
        } catch (InvalidPemException e) {
            error(file, path, e.problem());
        }
        return Optional.empty();
    }

    private List<X509Certificate> certificates(TlsFile file, Path path, Optional<PemFile> pem) {
        try {
            return pem.isEmpty() ? List.of() : Certificates.read(pem.get());
        } catch (InvalidPemException e) {
            error(file, path, e.problem());
            return List.of();
        }
    }

    private @Nullable PrivateKey key(Optional<PemFile> pem, X509Certificate of) {
        try {
            return pem.isEmpty() ? null : PrivateKeys.read(pem.get(), of.getPublicKey());
        } catch (InvalidPemException e) {
            error(TlsFile.KEY, tls.keyFile(), e.problem());
            return null;
        }
    }

    private void error(TlsFile file, Path path, String problem) {
        errors.putIfAbsent(file, new TlsValidationError(file, path, problem));
    }
}
