package dev.rafthttp.conformance;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * All cases with one implementation: the machine-readable result.
 *
 * @param name of the implementation, with its version
 * @param dialect that was spoken
 * @param date on which the suite ran, {@code 2026-12-18}
 */
record Report(String name, String dialect, String date, List<Result> results) {
    private static final Gson GSON =
            new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();

    boolean isGood() {
        return results.stream().allMatch(result -> result.outcome().isGood());
    }

    long count(Outcome outcome) {
        return results.stream().filter(result -> result.outcome() == outcome).count();
    }

    void write(Path file) throws IOException {
        Files.writeString(file, GSON.toJson(this) + "\n");
    }

    static Report read(Path file) throws IOException {
        try {
            return GSON.fromJson(Files.readString(file), Report.class);
        } catch (JsonParseException e) {
            throw new IOException(file + " is no report of this command: " + e.getMessage(), e);
        }
    }
}
