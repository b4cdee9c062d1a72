package dev.rafthttp.testkit;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs a real HTTP proxy in front of one member, using a configuration from {@code tests/network/proxies}. */
public final class ReverseProxy implements AutoCloseable {
    private static final String CONFIGURATIONS = "tests/network/proxies/";

    /**
     * Matches the example address and ports in the configuration files, so that they can be replaced with the values
     * for this test.
     */
    private static final Pattern EXAMPLES = Pattern.compile("\\b(10\\.0\\.0\\.1|2380|2443|12380)\\b");

    /** The proxy implementation. Each has a configuration directory of the same name. */
    public enum Program {
        NGINX,
        HAPROXY,
        CADDY,
        TRAEFIK,
        APACHE,
        GO
    }

    /** The configuration variant. */
    public enum Configuration {
        DEFAULT,
        BEST
    }

    private final URI url = FreeUrls.next();
    private final URI tlsUrl = URI.create("https://" + FreeUrls.next().getAuthority());
    private final URI member;
    private final ChildProcess process;

    /**
     * Starts the proxy and waits until it accepts connections.
     *
     * @param member the member's plaintext URL
     * @param shared a directory shared by all proxies in the test
     */
    public ReverseProxy(Program program, Configuration configuration, URI member, Path shared) throws IOException {
        this.member = member;
        String name = program.name().toLowerCase(Locale.ROOT);
        String chosen = configuration.name().toLowerCase(Locale.ROOT);
        Path directory = Files.createDirectory(shared.resolve(name + "-" + url.getPort()));
        Files.copy(certificate(shared), directory.resolve("tls.pem"));
        Files.copy(shared.resolve("tls.pem.key"), directory.resolve("tls.pem.key"));
        configure(Checkout.resolve(CONFIGURATIONS + name), chosen, directory);
        Command command = switch (program) {
            case NGINX -> Command.of(Command.find("nginx"), "-p", directory, "-c", "main.conf");
            case HAPROXY -> Command.of(Command.find("haproxy"), "-db", "-f", "chosen.cfg");
            case CADDY ->
                Command.of(Command.find("caddy"), "run", "--adapter", "caddyfile", "--config", "chosen.caddy")
                        .env("XDG_DATA_HOME", directory)
                        .env("XDG_CONFIG_HOME", directory);
            case TRAEFIK -> Command.of(Command.find("traefik"), "--configFile", "chosen.yml");
            case APACHE -> Command.of(Command.find("apache2"), "-d", directory, "-f", "main.conf", "-DFOREGROUND");
            case GO ->
                Command.of(goProxy(shared), chosen, url.getAuthority(), tlsUrl.getAuthority(), member.getAuthority());
        };
        process = command.in(directory).start(directory.resolve("proxy.log"));
        await(name + " to accept connections")
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> !process.isAlive() || (accepts(url) && accepts(tlsUrl)));
        if (!process.isAlive()) {
            throw new Command.FailedException(process + " exited during startup; output:\n" + process.output());
        }
    }

    /** Returns the self-signed PEM certificate in the shared directory, creating it if necessary. */
    public static Path certificate(Path shared) {
        Path certificate = shared.resolve("tls.pem");
        if (!Files.exists(certificate)) {
            Command.of(
                            "openssl",
                            "req",
                            "-x509",
                            "-newkey",
                            "ec",
                            "-pkeyopt",
                            "ec_paramgen_curve:prime256v1",
                            "-nodes",
                            "-subj",
                            "/CN=proxy",
                            "-addext",
                            "subjectAltName=IP:127.0.0.1",
                            "-keyout",
                            "tls.pem.key",
                            "-out",
                            certificate)
                    .in(shared)
                    .check();
        }
        return certificate;
    }

    private static Path goProxy(Path shared) {
        Path program = shared.resolve("go-proxy");
        if (!Files.exists(program)) {
            Toolchains.go(CONFIGURATIONS + "go", "build", "-o", program, ".").check();
        }
        return program;
    }

    private void configure(Path source, String chosen, Path directory) throws IOException {
        Map<String, Object> actual = Map.of(
                "10.0.0.1", url.getHost(), "2380", url.getPort(), "2443", tlsUrl.getPort(), "12380", member.getPort());
        List<Path> files;
        try (Stream<Path> listed = Files.list(source)) {
            files = listed.toList();
        }
        for (Path file : files) {
            Files.writeString(
                    directory.resolve(file.getFileName().toString().replace(chosen, "chosen")),
                    EXAMPLES.matcher(Files.readString(file))
                            .replaceAll(example -> String.valueOf(actual.get(example.group()))));
        }
    }

    private static boolean accepts(URI url) throws IOException {
        try (Socket socket = new Socket(url.getHost(), url.getPort())) {
            return socket.isConnected();
        }
    }

    /** Returns the proxy's plaintext URL. */
    public URI url() {
        return url;
    }

    /** Returns the proxy's TLS URL. */
    public URI tlsUrl() {
        return tlsUrl;
    }

    @Override
    public void close() {
        // Send SIGTERM first, because Apache httpd leaks semaphores if it is killed. Other proxies wait for open
        // streams to close after SIGTERM, so kill the process if it is still running after a second.
        process.process().destroy();
        if (!process.exitsWithin(Duration.ofSeconds(1))) {
            process.kill();
        }
    }
}
