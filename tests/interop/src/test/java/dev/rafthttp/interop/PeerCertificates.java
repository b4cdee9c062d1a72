package dev.rafthttp.interop;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * TLS between the members and relays of a cluster: each has a certificate of its own, and asks for that of whoever dials. Or none
 * of it.
 */
final class PeerCertificates {
    /** For a cluster whose peers speak plain HTTP. */
    static final PeerCertificates NONE = new PeerCertificates(Optional.empty(), Path.of(""));

    private final Optional<TestCa> ca;
    private final Path folder;
    private final Map<String, String[]> hostsOfRelays = new HashMap<>();

    private PeerCertificates(Optional<TestCa> ca, Path folder) {
        this.ca = ca;
        this.folder = folder;
    }

    /** @param folder gets their files, which last as long as the cluster */
    static PeerCertificates in(Path folder) {
        return new PeerCertificates(Optional.of(new TestCa("interop")), Folders.made(folder.resolve("certificates")));
    }

    /** Where a peer is reached: the same place, by TLS if there is any. */
    URI url(URI plain) {
        return ca.isPresent() ? URI.create("https://" + plain.getAuthority()) : plain;
    }

    /**
     * The options that a process needs, which are the same of etcd and of a relay.
     *
     * @param hosts by which others dial it, and from which it dials: etcd compares both
     */
    List<String> options(String process, String... hosts) {
        return ca.map(issuer -> {
                    PeerTls files = issuer.mutual(folder, process, hosts);
                    return List.of(
                            "--peer-cert-file=" + files.certFile(),
                            "--peer-key-file=" + files.keyFile(),
                            "--peer-trusted-ca-file=" + files.trustedCaFile().orElseThrow(),
                            "--peer-client-cert-auth");
                })
                .orElse(List.of());
    }

    /** As {@link #options}, for a relay, which opens its streams again soon after {@link #renewThoseOfRelays}. */
    List<String> optionsOfRelay(String process, String... hosts) {
        if (ca.isPresent()) {
            hostsOfRelays.put(process, hosts);
        }
        return options(process, hosts);
    }

    /** Gives each relay a new key and certificate. */
    void renewThoseOfRelays() {
        hostsOfRelays.forEach((process, hosts) -> ca.orElseThrow().mutual(folder, process, hosts));
    }
}
