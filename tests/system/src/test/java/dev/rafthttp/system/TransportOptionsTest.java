package dev.rafthttp.system;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Checksums;
import dev.rafthttp.MemberId;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.ListenAddresses;
import dev.rafthttp.cli.sidecar.SidecarArguments;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.config.Timers;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.tls.AllowedPeers;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.tls.TlsVersion;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Tests how sidecar options map to the internal transport configuration. */
class TransportOptionsTest {
    private static final String LAB = "--name=a --initial-cluster-token=lab"
            + " --initial-cluster=a=http://127.0.0.1:11380,b=http://127.0.0.1:11381,c=http://127.0.0.1:11382 ";
    private static final String LAB_TLS = LAB.replace("http:", "https:");

    @TempDir
    private Path directory;

    private PeerTls files;

    @Command(name = "probe")
    private static final class Parser implements Callable<Integer> {
        @Mixin
        private final SidecarArguments arguments = new SidecarArguments();

        private SidecarOptions options;

        @Override
        public Integer call() {
            options = arguments.options(new ListenAddresses());
            return 0;
        }
    }

    @BeforeEach
    void issueCertificates() {
        files = new TestCa("ca").mutual(directory, "a", "127.0.0.1");
    }

    /** Expands the placeholders for common options, such as {@code $LAB}. */
    private String expand(String text) {
        return text.replace("$LAB_TLS", LAB_TLS)
                .replace("$LAB", LAB)
                .replace("$MUTUAL", "$CERT $CA --peer-client-cert-auth --node-allow-unauthenticated-clients")
                .replace("$CERT", "--peer-cert-file=" + certFile(files) + " --peer-key-file=" + keyFile(files))
                .replace(
                        "$CA", "--peer-trusted-ca-file=" + files.trustedCaFile().orElseThrow());
    }

    private SidecarOptions parse(String commandLine) {
        Parser parser = new Parser();
        String[] args = ("probe " + expand(commandLine)).strip().split(" +", -1);
        assertThat(Commands.run(args, Map.of(), System.out, System.err, List.of(parser)))
                .isZero();
        return parser.options;
    }

    private TransportConfig transport(String commandLine) {
        SidecarOptions options = parse(commandLine);
        try (JettyRaftTransport transport = options.transport()
                .builder(options.member(), options.cluster().id())
                .build(new RecordingCallback())) {
            return TransportInternals.of(transport).runtime().environment().config();
        }
    }

    @Test
    void shouldApplyTransportOptionsToBuilder() {
        TransportConfig config = transport("$LAB --peer-proxy-url=http://proxy:3128 --peer-checksums=on"
                + " --peer-compression=zstd --peer-unreachable-timeout=2.5s --peer-proxied-stream-age=1m30s"
                + " --peer-snapshot-timeout=1h --shutdown-grace=7000500us --snapshot-rate=1MiB"
                + " --max-message-bytes=2MiB  --deliver-unknown-types");

        assertThat(config.forwardProxy()).contains(URI.create("http://proxy:3128"));
        assertThat(config.checksums()).isEqualTo(Checksums.ON);
        assertThat(config.compression()).isPresent();
        assertThat(config.unknownTypes()).isTrue();
        assertThat(config.snapshotRate()).isEqualTo(1 << 20);
        assertThat(config.maxMessageBytes()).isEqualTo(2 << 20);
        assertThat(config.timers())
                .returns(Duration.ofMillis(2500), Timers::unreachableTimeout)
                .returns(Duration.ofSeconds(90), Timers::proxiedStreamAge)
                .returns(Duration.ofHours(1), Timers::snapshotTimeout)
                .returns(Duration.ofNanos(7_000_500_000L), Timers::closeTimeout);
    }

    @Test
    void shouldDisableTlsByDefault() {
        assertThat(transport("$LAB --peer-client-cert-auth=false").tls()).isEmpty();
    }

    @Test
    void shouldListenWithTlsWhenLocalUrlIsHttps() {
        TransportConfig config = transport("$LAB_TLS $MUTUAL");

        assertThat(config.tls()).contains(files);
        assertThat(config.isListenerPlain()).isFalse();
    }

    @Test
    void shouldRequireClientCertificatesWhenTlsListenerHasTrustedCa() {
        assertThat(transport("$LAB_TLS $CERT $CA --node-allow-unauthenticated-clients")
                        .requiresCertificates())
                .isTrue();
        assertThat(transport("$LAB_TLS $CERT --peer-allow-unauthenticated-clients")
                        .requiresCertificates())
                .isFalse();
        assertThat(transport("$LAB_TLS $CERT $CA --peer-allow-unauthenticated-clients")
                        .tls())
                .contains(files.toBuilder().allowUnauthenticatedClients().build());
    }

    @Test
    void shouldUseTlsOnlyForDialingWhenListenUrlIsHttp() {
        String behindProxy = "$LAB_TLS --listen-peer-urls=http://127.0.0.1:11380 $CA ";
        Path ca = files.trustedCaFile().orElseThrow();

        assertThat(transport(behindProxy).tls()).contains(PeerTls.trustOnly(ca));
        assertThat(transport(behindProxy + "$CERT --peer-allow-unauthenticated-clients"))
                .returns(
                        Optional.of(PeerTls.builder()
                                .certificate(certFile(files), keyFile(files))
                                .trustedCa(ca)
                                .allowUnauthenticatedClients()
                                .build()),
                        TransportConfig::tls)
                .returns(true, TransportConfig::isListenerPlain);
    }

    @Test
    void shouldApplyPeerCertificateRestrictions() throws Exception {
        Path crl = Files.writeString(directory.resolve("crl.pem"), TestCa.pem(new TestCa("intermediate").revoke()));
        String mutual = "$LAB_TLS $MUTUAL ";

        assertThat(transport(mutual + "--peer-cert-allowed-cn=a,b").tls())
                .contains(files.toBuilder()
                        .allowedPeers(AllowedPeers.ofCommonNames("a", "b"))
                        .build());
        assertThat(transport(mutual + "--peer-cert-allowed-hostname=b.example.org,192.0.2.1")
                        .tls())
                .contains(files.toBuilder()
                        .allowedPeers(AllowedPeers.ofHostnames("b.example.org", "192.0.2.1"))
                        .build());
        assertThat(transport(mutual + "--peer-crl-file=" + crl).tls())
                .contains(files.toBuilder().crl(crl).build());
        PeerTls client = new TestCa("ca").mutual(directory, "client", "127.0.0.1");
        assertThat(transport(mutual + "--peer-client-cert-file=" + certFile(client) + " --peer-client-key-file="
                                + keyFile(client))
                        .tls())
                .contains(files.toBuilder()
                        .clientCertificate(certFile(client), keyFile(client))
                        .build());
        assertThat(transport(mutual + "--peer-tls-min-version=TLS1.3").tls())
                .contains(files.toBuilder().minVersion(TlsVersion.TLS_1_3).build());
        assertThat(transport(mutual + "--peer-cert-member-name=any").tls())
                .contains(files.toBuilder().binding(MemberBinding.NONE).build());
    }

    @Test
    void shouldBindCertificatesToInitialClusterNames() {
        String options = "$LAB_TLS $MUTUAL --peer-cert-member-name=spiffe://example.org/{name},CN={id}";
        MemberBinding binding = transport(options).tls().orElseThrow().binding();
        NodePeer b = parse(options).cluster().peers().get(0);

        assertThat(binding.describeExpectedNames(b.id(), b.urls())).isEqualTo("spiffe://example.org/b or CN=" + b.id());
        assertThat(binding.describeExpectedNames(new MemberId(0xd), List.of()))
                .isEqualTo("spiffe://example.org/d or CN=d");
    }
}
