package dev.rafthttp.chaos;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Redirect;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** Sends HTTP requests to the members' stores. Thread-safe. */
final class Http {
    /** Timeout for requests that read or hash the entire store. */
    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);

    private final Duration timeout;
    private final HttpClient client;

    /** Creates a client with the given request timeout. */
    Http(Duration timeout) {
        this.timeout = timeout;
        this.client = HttpClient.newBuilder()
                .version(Version.HTTP_1_1)
                .connectTimeout(timeout)
                .followRedirects(Redirect.NORMAL)
                .build();
    }

    HttpResponse<String> get(URI url) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(url).timeout(timeout));
    }

    /** Sends a GET request like {@link #get}, but with a longer timeout for large responses. */
    HttpResponse<String> getAll(URI url) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(url).timeout(LONG_TIMEOUT));
    }

    HttpResponse<String> put(URI url, String body) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(url).timeout(timeout).PUT(BodyPublishers.ofString(body)));
    }

    HttpResponse<String> delete(URI url) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(url).timeout(timeout).DELETE());
    }

    /** Posts a JSON object and parses the JSON response. */
    JsonObject post(URI url, JsonObject body) throws IOException, InterruptedException {
        return json(send(HttpRequest.newBuilder(url).timeout(timeout).POST(BodyPublishers.ofString(body.toString()))));
    }

    /** Posts a JSON object like {@link #post}, but with a longer timeout for large responses. */
    JsonObject postForAll(URI url, JsonObject body) throws IOException, InterruptedException {
        return json(
                send(HttpRequest.newBuilder(url).timeout(LONG_TIMEOUT).POST(BodyPublishers.ofString(body.toString()))));
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return client.send(request.build(), BodyHandlers.ofString());
    }

    /**
     * Parses the response body as a JSON object.
     *
     * @throws IOException if the status is not 2xx
     */
    static JsonObject json(HttpResponse<String> response) throws IOException {
        return JsonParser.parseString(ok(response).body()).getAsJsonObject();
    }

    /**
     * Returns the response if it was successful.
     *
     * @throws IOException if the status is not 2xx
     */
    static HttpResponse<String> ok(HttpResponse<String> response) throws IOException {
        if (response.statusCode() / 100 != 2) {
            throw new IOException(response.uri() + " responded with HTTP " + response.statusCode() + ": "
                    + response.body().strip());
        }
        return response;
    }
}
