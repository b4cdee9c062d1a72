package dev.rafthttp.internal.tls;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.SafeFiles;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import org.jspecify.annotations.Nullable;

/** Loads the TLS files once, collecting the errors for all of them. Not thread-safe. */
final class TlsLoader {
    /** The maximum size of a TLS file, about four times the size of an operating system's CA bundle. */
    static final int MAX_FILE_BYTES = 1 << 20;

    private final PeerTls tls;
    private final Map<Path, ByteString> contents = new HashMap<>();
    private final Map<TlsFile, TlsValidationError> errors = new EnumMap<>(TlsFile.class);

    TlsLoader(PeerTls tls) {
        this.tls = tls;
    }

    TlsMaterial load() throws TlsFilesException {
        List<X509Certificate> chain =
                tls.hasCertificate() ? certificates(TlsFile.CERTIFICATE, tls.certFile()) : List.of();
        Optional<KeyManager> own =
                tls.hasCertificate() ? read(TlsFile.KEY, tls.keyFile(), pem -> own(chain, pem)) : Optional.empty();
        List<X509Certificate> trusted = tls.trustedCaFile()
                .map(path -> certificates(TlsFile.TRUSTED_CA, path))
                .orElse(List.of());
        RevokedCertificates revoked = tls.crlFile()
                .flatMap(path -> read(TlsFile.CRL, path, content -> RevokedCertificates.read(content, trusted)))
                .orElse(RevokedCertificates.NONE);
        if (!errors.isEmpty()) {
            throw new TlsFilesException(new ArrayList<>(errors.values()));
        }
        return new TlsMaterial(
                Map.copyOf(contents),
                chain.stream().findFirst(),
                own.stream().toList(),
                PeerTrust.of(trusted, tls.allowed(), revoked));
    }

    static byte[] content(Path path) throws IOException, InvalidPemException {
        return SafeFiles.read(path, MAX_FILE_BYTES)
                .orElseThrow(() -> new InvalidPemException("is larger than " + MAX_FILE_BYTES + " bytes"));
    }

    private interface Format<T> {
        @Nullable T parse(byte[] content) throws InvalidPemException;
    }

    private <T> Optional<T> read(TlsFile file, Path path, Format<T> format) {
        try {
            byte[] content = content(path);
            // If the same file is read twice, keep the first content, so that a change between the two reads triggers a
            // reload.
            contents.putIfAbsent(path, ByteString.copyFrom(content));
            return Optional.ofNullable(format.parse(content));
        } catch (NoSuchFileException e) {
            error(file, path, "does not exist");
        } catch (IOException e) {
            error(file, path, "cannot be read: " + Failures.brief(e));
        } catch (InvalidPemException e) {
            error(file, path, e.problem());
        }
        return Optional.empty();
    }

    private List<X509Certificate> certificates(TlsFile file, Path path) {
        return read(file, path, content -> Certificates.read(PemFile.parse(content)))
                .orElse(List.of());
    }

    /**
     * Returns the key manager for this member's certificate. If there is no certificate, only checks the key file's
     * syntax and returns null.
     */
    private static @Nullable KeyManager own(List<X509Certificate> chain, byte[] keyFile) throws InvalidPemException {
        PemFile pem = PemFile.parse(keyFile);
        return chain.isEmpty()
                ? null
                : new OwnCertificate(chain, PrivateKeys.read(pem, chain.get(0).getPublicKey()));
    }

    private void error(TlsFile file, Path path, String problem) {
        errors.putIfAbsent(file, new TlsValidationError(file, path, problem));
    }
}
