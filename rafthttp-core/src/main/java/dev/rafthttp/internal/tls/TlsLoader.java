package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Loads and reloads the TLS files in four independent parts: each certificate with its key, the trusted CAs, and the
 * CRLs. A part that fails to reload keeps its previous value. All methods but the getters block. Not thread-safe.
 */
final class TlsLoader {
    /** The maximum size of a TLS file. Parsing needs several times the file's size, and must not exhaust the heap. */
    static final int MAX_FILE_BYTES =
            (int) Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 16);

    private final PeerTls tls;
    private final Part<Credential> server;
    private final Part<Credential> client;
    private final Part<List<X509Certificate>> trusted;
    private final Part<RevokedCertificates> revoked;
    private TlsMaterial material;

    /** @throws TlsFilesException if any file is invalid */
    TlsLoader(PeerTls tls) throws TlsFilesException {
        this.tls = tls;
        server = new Part<>(load -> tls.certificate()
                .flatMap(
                        files -> load.credential(TlsFile.CERTIFICATE, files.certFile(), TlsFile.KEY, files.keyFile())));
        client = new Part<>(load -> tls.clientCertificate()
                .flatMap(files -> load.credential(
                        TlsFile.CLIENT_CERTIFICATE, files.certFile(), TlsFile.CLIENT_KEY, files.keyFile())));
        trusted = new Part<>(load -> tls.trustedCaFile().flatMap(path -> load.cas(path, tls.crlFile())));
        revoked = new Part<>(load -> tls.crlFile()
                .flatMap(path -> load.read(TlsFile.CRL, path, content -> RevokedCertificates.read(content, cas()))));
        if (!errors().isEmpty()) {
            throw new TlsFilesException(errors());
        }
        material = assemble();
    }

    /** Returns the latest valid version of each part. The instance changes only when a part does. */
    TlsMaterial material() {
        return material;
    }

    /** Returns the errors in the files as they were last read. */
    List<TlsValidationError> errors() {
        return parts().flatMap(part -> part.latest.errors.stream()).toList();
    }

    /** Returns the damaged parts that were skipped in the files in use. */
    List<TlsValidationError> skipped() {
        return parts().flatMap(part -> part.inUse.skipped.values().stream()).toList();
    }

    /** Reloads the parts whose files have changed, and returns whether there is new {@link #material}. */
    boolean reload() {
        if (!reloadParts()) {
            return false;
        }
        // If all files were swapped at once during the first pass, it has seen only some of them.
        reloadParts();
        material = assemble();
        return true;
    }

    private boolean reloadParts() {
        boolean hasNewServer = server.reload(false);
        boolean hasNewClient = client.reload(false);
        boolean hasNewCas = trusted.reload(false);
        // The CAs verify the CRLs' signatures.
        return revoked.reload(hasNewCas) || hasNewCas || hasNewServer || hasNewClient;
    }

    private Stream<Part<?>> parts() {
        return Stream.of(server, client, trusted, revoked);
    }

    private List<X509Certificate> cas() {
        return trusted.value.orElse(List.of());
    }

    private TlsMaterial assemble() {
        return new TlsMaterial(
                server.value,
                client.value.or(() -> server.value),
                PeerTrust.of(cas(), tls.allowedPeers(), () -> revoked.value.orElse(RevokedCertificates.NONE)));
    }

    /** A value that is loaded from files that belong together. It is empty if they are not configured. */
    private static final class Part<T> {
        private final Function<Load, Optional<T>> reader;
        private volatile Optional<T> value;
        private Load inUse = new Load();
        private Load latest = inUse;

        Part(Function<Load, Optional<T>> reader) {
            this.reader = reader;
            value = reader.apply(inUse);
        }

        /** Returns whether the value has changed. */
        boolean reload(boolean evenIfUnchanged) {
            if (!evenIfUnchanged && latest.isCurrent()) {
                return false;
            }
            latest = new Load();
            Optional<T> loaded = reader.apply(latest);
            // Skipping new damage could drop a CA that is in use, for example while its file is being written.
            latest.skipped.forEach((block, error) -> {
                if (latest.errors.isEmpty() && latest.broken.contains(block) && !inUse.skipped.containsKey(block)) {
                    latest.errors.add(error);
                }
            });
            if (!latest.errors.isEmpty() || latest.checksums.equals(inUse.checksums)) {
                return false;
            }
            inUse = latest;
            value = loaded;
            return true;
        }
    }

    private interface Format<T> {
        @Nullable T parse(byte[] content) throws InvalidPemException;
    }

    /** One attempt to read the files of a part. */
    private static final class Load {
        private static final long UNREADABLE = -1;

        private final Map<Path, Long> checksums = new HashMap<>();
        private final List<TlsValidationError> errors = new ArrayList<>();

        /** Keyed by the skipped text. */
        private final Map<String, TlsValidationError> skipped = new LinkedHashMap<>();

        /** The skipped blocks that are truncated or unparsable, rather than disabled on purpose or merely unusual. */
        private final Set<String> broken = new HashSet<>();

        Optional<Credential> credential(TlsFile certFile, Path certPath, TlsFile keyFile, Path keyPath) {
            List<X509Certificate> chain = read(
                            certFile,
                            certPath,
                            content -> certificates(certFile, certPath, pem(certFile, certPath, content)))
                    .orElse(List.of());
            return read(keyFile, keyPath, content -> {
                PemFile pem = pem(keyFile, keyPath, content);
                return chain.isEmpty()
                        ? null
                        : new Credential(
                                certPath,
                                Issuers.NONE.all(chain),
                                PrivateKeys.read(pem, chain.get(0).getPublicKey()));
            });
        }

        Optional<List<X509Certificate>> cas(Path path, Optional<Path> crlFile) {
            return read(TlsFile.TRUSTED_CA, path, content -> {
                PemFile pem = pem(TlsFile.TRUSTED_CA, path, content);
                if (!pem.labelled("X509 CRL").isEmpty() && !crlFile.equals(Optional.of(path))) {
                    String problem = "contains a CRL, which revokes nothing unless it is in the CRL file";
                    skipped.put(problem, new TlsValidationError(TlsFile.TRUSTED_CA, path, problem));
                }
                return certificates(TlsFile.TRUSTED_CA, path, pem);
            });
        }

        private List<X509Certificate> certificates(TlsFile file, Path path, PemFile pem) throws InvalidPemException {
            return Certificates.read(pem, (block, problem) -> {
                broken.add(block.text());
                skipped.put(block.text(), new TlsValidationError(file, path, problem));
            });
        }

        private PemFile pem(TlsFile file, Path path, byte[] content) throws InvalidPemException {
            PemFile pem = PemFile.parse(content);
            pem.damage().forEach(each -> skipped.put(each.text(), new TlsValidationError(file, path, each.problem())));
            pem.blocks().stream().filter(PemFile.Block::isTruncated).forEach(block -> broken.add(block.text()));
            return pem;
        }

        <T> Optional<T> read(TlsFile file, Path path, Format<T> format) {
            long checksum = UNREADABLE;
            try {
                byte[] content = content(file, path);
                CRC32C crc = new CRC32C();
                crc.update(content);
                checksum = crc.getValue();
                return Optional.ofNullable(format.parse(content));
            } catch (NoSuchFileException e) {
                errors.add(new TlsValidationError(file, path, "does not exist"));
            } catch (IOException e) {
                errors.add(new TlsValidationError(file, path, "cannot be read: " + Failures.brief(e)));
            } catch (InvalidPemException e) {
                errors.add(new TlsValidationError(file, path, e.problem()));
            } catch (StackOverflowError e) {
                // The JDK's parsers recurse for each level, and have no limit.
                errors.add(new TlsValidationError(file, path, "contains DER that is nested too deeply"));
            } finally {
                // If a combined file changes between its two reads, the first checksum triggers another reload.
                checksums.putIfAbsent(path, checksum);
            }
            return Optional.empty();
        }

        private static byte[] content(TlsFile file, Path path) throws IOException, InvalidPemException {
            boolean isCrl = file == TlsFile.CRL;
            Optional<byte[]> content =
                    SafeFiles.read(path, isCrl ? RevokedCertificates.MAX_FILE_BYTES : MAX_FILE_BYTES);
            if (content.isPresent()) {
                return content.get();
            }
            throw isCrl
                    ? RevokedCertificates.tooLarge(Files.size(path))
                    : new InvalidPemException("is larger than " + LogText.size(MAX_FILE_BYTES)
                            + ", a sixteenth of the heap (increase -Xmx to load it)");
        }

        /** Returns whether all files were read and are unchanged. Does not hold a file in memory. */
        boolean isCurrent() {
            for (Map.Entry<Path, Long> file : checksums.entrySet()) {
                if (file.getValue() == UNREADABLE || !Files.isRegularFile(file.getKey())) {
                    return false;
                }
                CRC32C crc = new CRC32C();
                try (InputStream in = new CheckedInputStream(Files.newInputStream(file.getKey()), crc)) {
                    in.transferTo(OutputStream.nullOutputStream());
                } catch (IOException reportedByNextLoad) {
                    return false;
                }
                if (crc.getValue() != file.getValue()) {
                    return false;
                }
            }
            return true;
        }
    }
}
