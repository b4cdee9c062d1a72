package dev.rafthttp.interop;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Issues a mutual TLS certificate to each member and relay of a cluster. */
final class PeerCertificates {
    /** Disables TLS. */
    static final PeerCertificates NONE = new PeerCertificates(Optional.empty(), Path.of(""));

    private final Optional<TestCa> ca;
    private final Path directory;
    private final Map<String, String[]> relayHosts = new HashMap<>();

    private PeerCertificates(Optional<TestCa> ca, Path directory) {
        this.ca = ca;
        this.directory = directory;
    }

    /** Creates a CA that stores certificates under the given directory. */
    static PeerCertificates in(Path directory) {
        return new PeerCertificates(
                Optional.of(new TestCa("interop")), TestDirectories.create(directory.resolve("certificates")));
    }

    /** Returns the URL with the https scheme if TLS is enabled, and unchanged otherwise. */
    URI url(URI plain) {
        return ca.isPresent() ? URI.create("https://" + plain.getAuthority()) : plain;
    }

    /**
     * Issues a certificate and returns the TLS options, which are the same for etcd and the relay.
     *
     * @param hosts the listen and source addresses of the process; etcd verifies both against the certificate
     */
    List<String> options(String process, String... hosts) {
        return ca.map(issuer -> {
                    PeerTls files = issuer.mutual(directory, process, hosts);
                    return List.of(
                            "--peer-cert-file=" + certFile(files),
                            "--peer-key-file=" + keyFile(files),
                            "--peer-trusted-ca-file=" + files.trustedCaFile().orElseThrow(),
                            "--peer-client-cert-auth");
                })
                .orElse(List.of());
    }

    /**
     * Issues a certificate to a relay and returns its TLS options, as {@link #options} does. Also registers the relay
     * so that {@link #renewRelayCertificates} renews its certificate.
     */
    List<String> relayOptions(String process, String... hosts) {
        if (ca.isPresent()) {
            relayHosts.put(process, hosts);
        }
        return options(process, hosts);
    }

    /** Issues a certificate to a client. Requires TLS. */
    PeerTls issue(String subject, String host) {
        return ca.orElseThrow().mutual(directory, subject, host);
    }

    /** Issues a new key and certificate to each relay. */
    void renewRelayCertificates() {
        relayHosts.forEach((process, hosts) -> ca.orElseThrow().mutual(directory, process, hosts));
    }
}
