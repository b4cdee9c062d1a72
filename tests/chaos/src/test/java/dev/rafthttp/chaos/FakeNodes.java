package dev.rafthttp.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Three HTTP servers that keep the contract on one shared map, unless a test responds in their place. */
final class FakeNodes implements AutoCloseable {
    final Map<String, String> keys = new ConcurrentHashMap<>();
    final Map<String, URI> urls = new TreeMap<>();
    final List<Member> members = new ArrayList<>();

    /** Gets a member and a request such as "GET /status", and returns null to let the correct node respond. */
    volatile BiFunction<String, String, @Nullable Reply> override = (member, request) -> null;

    private final List<HttpServer> servers = new ArrayList<>();

    /** @param body for a redirect, its location */
    record Reply(int status, String body) {}

    FakeNodes() {
        for (String name : List.of("a", "b", "c")) {
            try {
                HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
                server.createContext("/", exchange -> serve(name, exchange));
                server.start();
                servers.add(server);
                urls.put(
                        name,
                        URI.create("http://127.0.0.1:" + server.getAddress().getPort()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        Http http = new Http(urls, Duration.ofMinutes(1));
        urls.keySet().forEach(name -> members.add(new Member(name, "", "", "", new KvStore(http, name))));
    }

    private void serve(String member, HttpExchange exchange) throws IOException {
        try (exchange) {
            String request = exchange.getRequestMethod() + " " + exchange.getRequestURI();
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            Reply reply = override.apply(member, request);
            reply = reply == null ? correct(member, request, body) : reply;
            if (reply.status == 307) {
                exchange.getResponseHeaders().add("Location", reply.body);
            }
            exchange.getResponseHeaders().add("Connection", "close");
            exchange.sendResponseHeaders(reply.status, 0);
            exchange.getResponseBody().write(reply.body.getBytes(UTF_8));
        }
    }

    private Reply correct(String member, String request, String body) {
        String key = request.substring(request.lastIndexOf('/') + 1);
        if (request.equals("GET /status")) {
            return new Reply(200, "{\"id\": \"" + member + "\", \"leader\": \"a\"}");
        } else if (request.equals("GET /kv/")) {
            return new Reply(200, new Gson().toJson(keys));
        } else if (request.startsWith("PUT")) {
            keys.put(key, body);
            return new Reply(200, "");
        }
        return keys.containsKey(key) ? new Reply(200, keys.get(key)) : new Reply(404, "no such key");
    }

    @Override
    public void close() {
        servers.forEach(server -> server.stop(0));
    }
}
