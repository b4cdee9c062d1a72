package dev.rafthttp.cli.decode;

import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.raftpb.Message;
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
    public void message(long offset, Message message, long bytes) {
        line(offset, bytes, "message", MessageJson.print(message));
    }

    @Override
    public void linkHeartbeat(long offset, long bytes) {
        line(offset, bytes, "linkHeartbeat", "true");
    }

    @Override
    public void snapshotData(long offset, long bytes) {
        line(offset, bytes, "snapshotData", "true");
    }

    @Override
    public boolean isRead() {
        return !out.checkError();
    }

    private void line(long offset, long bytes, String what, String value) {
        out.printf("{\"offset\":%d,\"bytes\":%d,\"%s\":%s}%n", offset, bytes, what, value);
    }
}
