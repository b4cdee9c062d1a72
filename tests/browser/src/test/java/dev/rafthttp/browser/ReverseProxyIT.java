package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.Response;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.admin.http.RejectionLog;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.ReverseProxy;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Opens the dashboard through a real nginx. */
@Tag("browser")
class ReverseProxyIT extends SidecarFixture {
    private static final String PASS_HOST = "proxy_set_header Host $http_host;";

    /** Starts nginx in front of sidecar a, and returns the URL of the page. */
    private URI proxy(String origin, String prefix, String directives) throws IOException {
        URI address = FreeUrls.next();
        ReverseProxy.certificate(directory);
        Files.copy(Checkout.resolve("tests/network/proxies/nginx/main.conf"), directory.resolve("main.conf"));
        Files.writeString(directory.resolve("chosen.conf"), """
                server {
                    listen %s %s;
                    ssl_certificate tls.pem;
                    ssl_certificate_key tls.pem.key;
                    location %s {
                        proxy_pass %s/;
                        %s
                    }
                }
                """.formatted(
                        address.getAuthority(), origin.startsWith("https") ? "ssl" : "", prefix, nodeA, directives));
        ChildProcess nginx = Command.of(Command.find("nginx"), "-p", directory, "-c", "main.conf")
                .start(directory.resolve("nginx.log"));
        running.add(0, nginx);
        await().ignoreException(ConnectException.class).until(() -> {
            try (Socket socket = new Socket(address.getHost(), address.getPort())) {
                return socket.isConnected();
            }
        });
        return URI.create(origin + ":" + address.getPort() + prefix);
    }

    @ParameterizedTest
    @CsvSource({
        "http://localhost, /, false",
        "http://127.0.0.1, /raft/a/, false",
        "https://" + Chromium.HOST + ", /, false",
        "https://" + Chromium.HOST + ", /raft/a/, true",
        "http://" + Chromium.HOST + ", /raft/a/, true"
    })
    void shouldShowStatusAndLiveMessages(String origin, String prefix, boolean passesHost) throws Exception {
        // Without a token, the defense against DNS rebinding rejects the proxy's name.
        Optional<TokenFile> token = passesHost
                ? Optional.of(TokenFile.read(Files.writeString(directory.resolve("token"), "s3cret")))
                : Optional.empty();
        TestNode node = startWithNode(Sidecars.options(Sidecars.A, peerA, Sidecars.B, peerB, nodeA, directory, token));
        URI url = proxy(origin, prefix, passesHost ? PASS_HOST : "");

        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            browser.open(url, 1280, ColorScheme.LIGHT);
            if (passesHost) {
                page.fill("#token", "s3cret");
                page.press("#token", "Enter");
            }
            assertThat(page.locator("#headline")).containsText("bert is unreachable");

            // One message is far too little to fill a buffer of nginx.
            page.waitForResponse("**/v1/tap", () -> page.click("#tap-button"));
            node.send(Sidecars.message(0).toBuilder()
                    .setType(MessageType.MsgHeartbeat)
                    .build());

            assertThat(page.locator("#tap ol")).containsText("MsgHeartbeat");
            assertThat(page.locator("#verdict")).not().containsText("rejected");
            assertThat(browser.requests())
                    .allSatisfy(request -> assertThat(request).asString().startsWith(url.toString()));
        }
    }

    @ParameterizedTest
    @CsvSource({"false, must pass the browser", "true, is not allowed; use localhost"})
    void shouldNameRemedyWhenPlainHttpUnderAnotherNameIsRejected(boolean passesHost, String error) throws Exception {
        start(optionsOfA());
        URI url = proxy("http://" + Chromium.HOST, "/", passesHost ? PASS_HOST : "");

        try (Chromium browser = new Chromium();
                LogLines log = LogLines.of(RejectionLog.class)) {
            Response rejection = browser.page()
                    .waitForResponse(
                            response -> response.status() == 403, () -> browser.open(url, 1280, ColorScheme.LIGHT));

            assertThat(rejection.url()).startsWith(url.toString());
            await().until(() -> log.warnings().toString().contains(error));
        }
    }

    @Test
    void shouldKeepIdleStreamsOpen() throws Exception {
        startWithNode(optionsOfA());
        // The default of 60 s would only make the test longer.
        URI url = proxy("http://127.0.0.1", "/raft/", "proxy_read_timeout 25s;");

        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            browser.open(url, 1280, ColorScheme.LIGHT);
            page.waitForResponse("**/v1/tap", () -> page.click("#tap-button"));

            await().pollInSameThread()
                    .during(Duration.ofSeconds(35))
                    .atMost(Duration.ofSeconds(45))
                    .until(() -> page.locator("#tap-note").innerText().equals("0 messages"));

            assertThat(browser.requests()).containsOnlyOnce(url.resolve("v1/events"), url.resolve("v1/tap"));
            assertThat(browser.problems()).isEmpty();
        }
    }
}
