package dev.rafthttp.conformance;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** A nonconforming implementation that responds 200 to every request and crashes on {@code /members}. */
final class BadMember {
    private BadMember() {}

    public static void main(String[] args) throws IOException {
        int port = Integer.parseInt(args[0]);
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.createContext("/", BadMember::respond);
        server.createContext("/members", exchange -> {
            System.err.println("panic: asked for members");
            Runtime.getRuntime().halt(2);
        });
        server.start();
    }

    private static void respond(HttpExchange exchange) throws IOException {
        exchange.getRequestBody().readAllBytes();
        exchange.sendResponseHeaders(200, 0);
        exchange.close();
    }
}
