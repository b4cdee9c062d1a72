package dev.rafthttp.browser;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One page in a headless browser, which a test reads and uses as a person does, through Chromium's DevTools protocol. Used
 * by one thread.
 */
public final class Browser implements AutoCloseable {
    /** After this time, a browser on a busy machine counts as stuck. */
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private static final Pattern LISTENS = Pattern.compile("DevTools listening on (ws://\\S+)");

    private final Chromium chromium;
    private final Connection connection = new Connection();
    private final WebSocket socket;
    private final String session;
    private int asked;

    /** Receives the responses and events of the browser, on the thread of the HTTP client. */
    private static final class Connection implements WebSocket.Listener {
        private final Map<Integer, CompletableFuture<JsonObject>> responses = new ConcurrentHashMap<>();
        private final Queue<URI> requests = new ConcurrentLinkedQueue<>();
        private final Queue<String> problems = new ConcurrentLinkedQueue<>();
        private final StringBuilder part = new StringBuilder();

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence text, boolean isLast) {
            part.append(text);
            if (isLast) {
                take(JsonParser.parseString(part.toString()).getAsJsonObject());
                part.setLength(0);
            }
            from.request(1);
            return null;
        }

        private void take(JsonObject message) {
            if (message.has("id")) {
                Objects.requireNonNull(responses.remove(message.get("id").getAsInt()))
                        .complete(message);
                return;
            }
            JsonObject params = message.getAsJsonObject("params");
            switch (message.get("method").getAsString()) {
                case "Network.requestWillBeSent" ->
                    requests.add(URI.create(
                            params.getAsJsonObject("request").get("url").getAsString()));
                case "Runtime.exceptionThrown" -> problems.add(params.toString());
                case "Log.entryAdded" -> {
                    JsonObject entry = params.getAsJsonObject("entry");
                    // Failed requests are what several tests are about.
                    if (!entry.get("source").getAsString().equals("network")) {
                        problems.add(entry.toString());
                    }
                }
                default -> {
                    // Of no interest to any test.
                }
            }
        }
    }

    private Browser(Chromium chromium) {
        this.chromium = chromium;
        URI tools = URI.create(await().atMost(PATIENCE)
                .until(() -> LISTENS.matcher(chromium.log()), Matcher::find)
                .group(1));
        socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(tools, connection)
                .join();
        String target = ask("", "Target.createTarget", Map.of("url", "about:blank"))
                .get("targetId")
                .getAsString();
        session = ask("", "Target.attachToTarget", Map.of("targetId", target, "flatten", true))
                .get("sessionId")
                .getAsString();
        for (String domain : List.of("Runtime", "Log", "Network", "Page")) {
            ask(domain + ".enable", Map.of());
        }
    }

    /** Starts a browser. Its profile and log are in the folder. */
    public static Browser start(Path folder) throws IOException {
        Chromium chromium = Chromium.start(folder, "--remote-debugging-port=0", "about:blank");
        try {
            return new Browser(chromium);
        } catch (RuntimeException | Error e) {
            chromium.close();
            throw e;
        }
    }

    private JsonObject ask(String method, Map<String, Object> params) {
        return ask(session, method, params);
    }

    private JsonObject ask(String ofSession, String method, Map<String, Object> params) {
        asked++;
        JsonObject request = new JsonObject();
        request.addProperty("id", asked);
        request.addProperty("method", method);
        request.add("params", json(params));
        if (!ofSession.isEmpty()) {
            request.addProperty("sessionId", ofSession);
        }
        CompletableFuture<JsonObject> response = new CompletableFuture<>();
        connection.responses.put(asked, response);
        socket.sendText(request.toString(), true).join();
        JsonObject message =
                response.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
        if (!message.has("result")) {
            throw new AssertionError(method + " " + params + " → " + message);
        }
        return message.getAsJsonObject("result");
    }

    private static JsonElement json(Object value) {
        if (value instanceof Map<?, ?> map) {
            JsonObject object = new JsonObject();
            map.forEach((key, each) -> object.add(key.toString(), json(each)));
            return object;
        }
        if (value instanceof List<?> list) {
            JsonArray array = new JsonArray();
            list.forEach(each -> array.add(json(each)));
            return array;
        }
        if (value instanceof Number number) {
            return new JsonPrimitive(number);
        }
        return value instanceof Boolean truth ? new JsonPrimitive(truth) : new JsonPrimitive(value.toString());
    }

    /** Sets the width of the window, and whether the user prefers dark pages. */
    public void look(int width, boolean isDark) {
        ask(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 900, "deviceScaleFactor", 1, "mobile", false));
        ask("Emulation.setScrollbarsHidden", Map.of("hidden", true));
        ask(
                "Emulation.setEmulatedMedia",
                Map.of(
                        "features",
                        List.of(Map.of("name", "prefers-color-scheme", "value", isDark ? "dark" : "light"))));
    }

    /** Opens a page in place of the present one, and returns when it has been loaded. */
    public void open(URI url) {
        value("window.isPresentPage = true");
        ask("Page.navigate", Map.of("url", url));
        await().atMost(PATIENCE)
                .until(() -> value("!window.isPresentPage && document.readyState === 'complete'")
                        .getAsBoolean());
    }

    /** The value of a JavaScript expression. */
    public JsonElement value(String expression) {
        JsonObject result =
                ask("Runtime.evaluate", Map.of("expression", expression, "returnByValue", true, "awaitPromise", true));
        if (result.has("exceptionDetails")) {
            throw new AssertionError(expression + " → " + result);
        }
        JsonElement value = result.getAsJsonObject("result").get("value");
        return value == null ? new JsonPrimitive("") : value;
    }

    /** The visible text of the first element that a CSS selector finds; empty if there is none. */
    public String text(String selector) {
        return value(
                        "((found) => found?.checkVisibility() ? found.innerText ?? found.textContent : '')(document.querySelector("
                                + new JsonPrimitive(selector) + "))")
                .getAsString();
    }

    /** Writes text into the element that has the focus. */
    public void type(String text) {
        ask("Input.insertText", Map.of("text", text));
    }

    /** Presses and releases a key, such as Tab. */
    public void press(String key) {
        String text = key.equals("Enter") ? "\r" : "";
        int code = key.equals("Enter") ? 13 : key.equals("Tab") ? 9 : 0;
        ask(
                "Input.dispatchKeyEvent",
                Map.of("type", "keyDown", "key", key, "code", key, "text", text, "windowsVirtualKeyCode", code));
        ask("Input.dispatchKeyEvent", Map.of("type", "keyUp", "key", key, "code", key, "windowsVirtualKeyCode", code));
    }

    /** What a screen reader finds: the role and the name of each element that it does not ignore. */
    public List<String> accessibilityTree() {
        return ask("Accessibility.getFullAXTree", Map.of()).getAsJsonArray("nodes").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .filter(node -> !node.get("ignored").getAsBoolean())
                .map(node -> valueOf(node, "role") + " " + valueOf(node, "name"))
                .toList();
    }

    private static String valueOf(JsonObject node, String property) {
        JsonObject value = node.getAsJsonObject(property);
        return value == null || !value.has("value") ? "" : value.get("value").getAsString();
    }

    /** Keeps a picture of the whole page, for people, in target/screenshots. */
    public void screenshot(String name) throws IOException {
        JsonObject size = ask("Page.getLayoutMetrics", Map.of()).getAsJsonObject("cssContentSize");
        JsonObject picture = ask(
                "Page.captureScreenshot",
                Map.of(
                        "captureBeyondViewport",
                        true,
                        "clip",
                        Map.of(
                                "x", 0,
                                "y", 0,
                                "width", size.get("width").getAsInt(),
                                "height", size.get("height").getAsInt(),
                                "scale", 1)));
        Path folder = Files.createDirectories(Path.of("target", "screenshots"));
        Files.write(
                folder.resolve(name + ".png"),
                Base64.getDecoder().decode(picture.get("data").getAsString()));
    }

    /** Every request that the page has made. */
    public List<URI> requests() {
        return List.copyOf(connection.requests);
    }

    /** What the browser complains about: exceptions, and breaches of the Content-Security-Policy. */
    public List<String> problems() {
        return List.copyOf(connection.problems);
    }

    @Override
    public void close() {
        socket.abort();
        chromium.close();
    }
}
