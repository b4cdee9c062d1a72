package dev.rafthttp.cli.decode;

import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.Routed;
import java.io.PrintWriter;

/**
 * Prints a JSON object per line, with {@code offset}, {@code bytes}, and {@code message}, {@code linkHeartbeat} or
 * {@code snapshotData}.
 */
final class JsonPrinter implements CaptureReader.Printer {
    private final PrintWriter out;

    JsonPrinter(PrintWriter out) {
        this.out = out;
    }

    @Override
    public void message(long offset, Routed routed, long bytes) {
        line(offset, bytes, MessageJson.fields(routed));
    }

    @Override
    public void linkHeartbeat(long offset, long bytes) {
        line(offset, bytes, "\"linkHeartbeat\":true");
    }

    @Override
    public void snapshotData(long offset, long bytes) {
        line(offset, bytes, "\"snapshotData\":true");
    }

    @Override
    public boolean isRead() {
        return !out.checkError();
    }

    private void line(long offset, long bytes, String fields) {
        out.printf("{\"offset\":%d,\"bytes\":%d,%s}%n", offset, bytes, fields);
    }
}
