package dev.rafthttp.bench.link;

import dev.rafthttp.testkit.Command;
import dev.rafthttp.tls.PeerTls;
import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The files for mutual TLS, in the form that each transport needs: a CA, and one P-256 certificate for 127.0.0.1 that
 * all members share. They are created on first use, and deleted when this process exits.
 */
public final class Certificates {
    private static final Path DIRECTORY = create();
    private static final Path CERTIFICATE = DIRECTORY.resolve("member.pem");
    private static final Path KEY = DIRECTORY.resolve("member.key");
    private static final Path CA = DIRECTORY.resolve("ca.pem");

    private Certificates() {}

    private static Path create() {
        TemporaryDirectory directory = TemporaryDirectory.create();
        Runtime.getRuntime().addShutdownHook(new Thread(directory::close));
        Command.of("sh", "-ec", """
                key='-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'
                openssl req -x509 $key -subj /CN=ca -keyout ca.key -out ca.pem
                openssl req $key -subj /CN=member -keyout member.key -out member.csr
                echo subjectAltName=IP:127.0.0.1 >member.ext
                openssl x509 -req -in member.csr -CA ca.pem -CAkey ca.key -CAcreateserial \
                    -extfile member.ext -out member.pem
                """).in(directory.path()).check();
        return directory.path();
    }

    /** Returns the directory of the files, whose names the Go programs know. */
    public static Path directory() {
        return DIRECTORY;
    }

    public static PeerTls peerTls() {
        return PeerTls.mutual(CERTIFICATE, KEY, CA);
    }

    static List<String> sidecarOptions() {
        return List.of("--peer-cert-file=" + CERTIFICATE, "--peer-key-file=" + KEY, "--peer-trusted-ca-file=" + CA);
    }

    /** Fails unless BoringSSL can be loaded. gRPC would otherwise fall back to the JDK's slower provider. */
    public static void requireGrpcProvider() {
        OpenSsl.ensureAvailability();
    }

    public static ServerCredentials grpcServer() {
        requireGrpcProvider();
        try {
            return TlsServerCredentials.newBuilder()
                    .keyManager(CERTIFICATE.toFile(), KEY.toFile())
                    .trustManager(CA.toFile())
                    .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
                    .build();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static ChannelCredentials grpcChannel() {
        try {
            return TlsChannelCredentials.newBuilder()
                    .keyManager(CERTIFICATE.toFile(), KEY.toFile())
                    .trustManager(CA.toFile())
                    .build();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
