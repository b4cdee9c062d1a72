package dev.rafthttp.chaos;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Sends HTTP requests to the members' stores, and follows redirects between them. Thread-safe. */
final class Http {
    /** Timeout for requests that read or hash the entire store. */
    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);

    private static final Set<Integer> REDIRECTS = Set.of(301, 302, 307, 308);
    private static final int MAX_REDIRECTS = 5;
    private static final int NOT_IMPLEMENTED = 501;
    private static final int QUOTED_CHARACTERS = 200;

    private final Map<String, URI> urls;
    private final Duration timeout;
    private final HttpClient client;

    /** A response that no correct node gives, so that there is no point in retrying. */
    static final class UnexpectedResponseException extends IOException {
        private static final long serialVersionUID = 1;

        UnexpectedResponseException(String message) {
            super(message);
        }
    }

    /** @param member the member that responded, after any redirect */
    record Response(String member, String request, int status, String body) {
        /** @throws IOException unless the status is 2xx */
        Response ok() throws IOException {
            if (status / 100 == 2) {
                return this;
            }
            if (status / 100 == 5 && status != NOT_IMPLEMENTED) {
                throw new IOException(toString());
            }
            throw unexpected("status 2xx, or 503 while the member cannot serve the request");
        }

        /** @param expected describes the object */
        JsonObject json(String expected) throws IOException {
            try {
                JsonElement json = JsonParser.parseString(ok().body);
                if (json.isJsonObject()) {
                    return json.getAsJsonObject();
                }
            } catch (JsonParseException e) {
                throw unexpected(expected);
            }
            throw unexpected(expected);
        }

        /** @throws IOException if the request was redirected from {@code asked} to another member */
        Response from(String asked) throws IOException {
            if (!member.equals(asked)) {
                throw new UnexpectedResponseException("member " + asked + " redirected " + request + " to member "
                        + member + "; expected a response about the member itself");
            }
            return this;
        }

        UnexpectedResponseException unexpected(String expected) {
            return new UnexpectedResponseException(this + "; expected " + expected);
        }

        @Override
        public String toString() {
            return "member " + member + " responded to " + request + " with " + status + " " + quoted(body.strip());
        }
    }

    /** @param urls the client URL of each member, by name */
    Http(Map<String, URI> urls, Duration timeout) {
        this.urls = new TreeMap<>(urls);
        this.timeout = timeout;
        this.client = HttpClient.newBuilder()
                .version(Version.HTTP_1_1)
                .connectTimeout(timeout)
                .build();
    }

    static String quoted(String text) {
        String line = text.replace("\n", "\\n");
        return "'" + (line.length() > QUOTED_CHARACTERS ? line.substring(0, QUOTED_CHARACTERS) + "…" : line) + "'";
    }

    Response send(String member, String method, String path, String body) throws IOException, InterruptedException {
        return send(member, method, path, body, timeout);
    }

    /** Like {@link #send}, with a longer timeout for a request that reads the entire store. */
    Response sendForAll(String member, String method, String path, String body)
            throws IOException, InterruptedException {
        return send(member, method, path, body, LONG_TIMEOUT);
    }

    private Response send(String first, String method, String path, String body, Duration limit)
            throws IOException, InterruptedException {
        String request = method + " " + path;
        String member = first;
        URI url = Objects.requireNonNull(urls.get(member)).resolve(path);
        for (int redirects = 0; ; redirects++) {
            HttpResponse<String> received = exchange(
                    HttpRequest.newBuilder(url)
                            .method(method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
                            .build(),
                    limit,
                    "member " + member + " did not respond to " + request);
            Response response = new Response(member, request, received.statusCode(), received.body());
            if (!REDIRECTS.contains(response.status)) {
                return response;
            }
            if (redirects == MAX_REDIRECTS) {
                throw new IOException(response + ", after " + MAX_REDIRECTS + " redirects");
            }
            String location = received.headers().firstValue("Location").orElse("");
            member = memberAt(location, response);
            url = URI.create(location);
        }
    }

    /** Limits the whole exchange. A request's own timeout would end with the headers of the response. */
    private HttpResponse<String> exchange(HttpRequest request, Duration limit, String failure)
            throws IOException, InterruptedException {
        AtomicBoolean hasHeaders = new AtomicBoolean();
        Future<HttpResponse<String>> response = client.sendAsync(request, headers -> {
            hasHeaders.set(true);
            return BodyHandlers.ofString().apply(headers);
        });
        try {
            return response.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            String hint = hasHeaders.get() ? ": the body did not end; check its Content-Length" : "";
            throw new IOException(failure + " within " + limit.toSeconds() + " s" + hint, e);
        } catch (ExecutionException e) {
            throw new IOException(failure + " (" + e.getCause() + ")", e);
        } finally {
            response.cancel(true);
        }
    }

    private String memberAt(String location, Response redirect) throws UnexpectedResponseException {
        return urls.entrySet().stream()
                .filter(member ->
                        location.replace("//localhost:", "//127.0.0.1:").startsWith(member.getValue() + "/"))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElseThrow(() -> redirect.unexpected("a redirect to one of " + urls.values()
                        + ", which the tests can reach, and not to " + quoted(location)));
    }
}
