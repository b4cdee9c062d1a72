package dev.rafthttp.browser;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.testkit.Command;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;

/**
 * A headless Chromium tab driven by Playwright. Uses {@code chromium} and {@code node} from the PATH, so nothing is
 * downloaded. Must be used from a single thread; Playwright calls the listeners on that thread too.
 */
final class Chromium implements AutoCloseable {
    /** The timeout for browser operations. It is generous to tolerate a loaded machine. */
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** A name for the loopback address that the browser does not trust as it does localhost. */
    static final String HOST = "raft.test";

    static final ZoneId ZONE = ZoneId.of("Asia/Kolkata");

    private final Playwright playwright;
    private final Page page;
    private final List<URI> requests = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    Chromium() {
        Path executable = Command.find("chromium");
        playwright = Playwright.create(new Playwright.CreateOptions()
                .setEnv(Map.of(
                        "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD",
                        "1",
                        "PLAYWRIGHT_NODEJS_PATH",
                        Command.find("node").toString())));
        try {
            Browser browser = playwright
                    .chromium()
                    .launch(new BrowserType.LaunchOptions()
                            .setExecutablePath(executable)
                            .setArgs(List.of(
                                    "--disable-background-networking",
                                    "--disable-component-update",
                                    "--disable-gpu",
                                    "--no-proxy-server",
                                    "--host-resolver-rules=MAP " + HOST + " 127.0.0.1")));
            // A zone that differs from UTC in its minutes reveals a time that was not converted.
            page = browser.newPage(
                    new Browser.NewPageOptions().setTimezoneId(ZONE.getId()).setIgnoreHTTPSErrors(true));
        } catch (RuntimeException e) {
            playwright.close();
            throw e;
        }
        page.setDefaultTimeout((double) TIMEOUT.toMillis());
        PlaywrightAssertions.setDefaultAssertionTimeout((double) TIMEOUT.toMillis());
        page.onRequest(request -> requests.add(URI.create(request.url())));
        page.onPageError(problems::add);
        page.onConsoleMessage(message -> {
            // Ignore failed requests, which several tests cause on purpose.
            if (!message.text().startsWith("Failed to load resource")) {
                problems.add(message.text());
            }
        });
    }

    Page page() {
        return page;
    }

    /** Loads a URL with the given viewport width in pixels. */
    void open(URI url, int width, ColorScheme scheme) {
        page.setViewportSize(width, 900);
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
        page.navigate(url.toString());
    }

    /**
     * Opens a dashboard that takes exactly two samples of the metrics, before and after some traffic. By the page's
     * clock they are ten seconds apart, so each rate must be a tenth of the count.
     */
    void sampleTenSeconds(URI dashboard, Executable traffic) throws Throwable {
        Deque<Route> held = new ArrayDeque<>();
        Runnable awaitRequest = () -> page.waitForCondition(() -> !held.isEmpty());
        long start = System.currentTimeMillis();
        page.route("**/metrics", held::add);
        // A request that is held back must not time out.
        page.addInitScript("AbortSignal.timeout = () => new AbortController().signal");
        page.clock().setFixedTime(start);
        open(dashboard, 1280, ColorScheme.LIGHT);
        awaitRequest.run();
        held.remove().resume();
        awaitRequest.run();

        traffic.execute();
        page.clock().setFixedTime(start + 10_000);
        held.remove().resume();
    }

    /** Returns the cells of a table's column, from top to bottom. */
    Locator column(String table, String title) {
        return page.locator(table + " [data-title='" + title + "']");
    }

    /** Returns the content width in pixels, which exceeds the viewport if the page scrolls horizontally. */
    int contentWidth() {
        return (Integer) page.evaluate("document.documentElement.scrollWidth");
    }

    /** Saves a screenshot as target/screenshots/NAME.png. The images in docs/ are copied from there. */
    void screenshot(String name) {
        page.screenshot(new Page.ScreenshotOptions()
                .setFullPage(true)
                .setPath(Path.of("target", "screenshots", name + ".png")));
    }

    /** Returns all requests that the tab has made. */
    List<URI> requests() {
        return List.copyOf(requests);
    }

    /** Returns uncaught exceptions and console messages, such as Content-Security-Policy violations. */
    List<String> problems() {
        // Make a dummy call, because Playwright delivers pending events only during an API call.
        page.title();
        return List.copyOf(problems);
    }

    @Override
    public void close() {
        playwright.close();
    }
}
