package dev.rafthttp.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** The stored data in {@code tests/samples}, which earlier commits wrote. Its README describes the contents. */
public final class Samples {
    private Samples() {}

    /** Returns the path of a sample such as {@code 9380d353b/relay}. A test that writes to it needs a copy. */
    public static Path path(String sample) {
        return Checkout.resolve("tests/samples").resolve(sample);
    }

    /** Copies a sample to a path that does not exist yet, and returns that path. */
    public static Path copy(String sample, Path target) throws IOException {
        Path source = path(sample);
        try (Stream<Path> paths = Files.walk(source)) {
            for (Path each : paths.toList()) {
                Files.copy(each, target.resolve(source.relativize(each)));
            }
        }
        return target;
    }

    /** Returns the keys and values in every sample of a key-value store. */
    public static Map<String, String> keys() {
        Map<String, String> keys = new LinkedHashMap<>(Map.of("filler", "filler"));
        for (int i = 1; i <= 20; i++) {
            keys.put("key-" + i, "value-" + i);
        }
        return keys;
    }
}
