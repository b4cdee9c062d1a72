package dev.rafthttp.bench.writes;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Owns several clients of one member, each with its own connection and key. */
final class HttpWriters implements AutoCloseable {
    private final List<HttpWriter> clients = new ArrayList<>();

    /** @param size the value size in bytes */
    HttpWriters(URI store, int count, int size) throws IOException {
        try {
            for (int i = 0; i < count; i++) {
                clients.add(new HttpWriter(store, "writer-" + i, size));
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    <T> List<T> map(Function<HttpWriter, T> mapper) {
        return clients.stream().map(mapper).toList();
    }

    @Override
    public void close() throws IOException {
        for (HttpWriter client : clients) {
            client.close();
        }
    }
}
