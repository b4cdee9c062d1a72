package dev.rafthttp.cli.decode;

import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.Routed;
import java.io.PrintWriter;

/** Prints one line for each frame, in columns. */
final class LinePrinter implements CaptureReader.Printer {
    private final PrintWriter out;

    LinePrinter(PrintWriter out) {
        this.out = out;
    }

    @Override
    public void message(long offset, Routed routed, long bytes) {
        line(offset, MessageText.line(routed, bytes));
    }

    @Override
    public void linkHeartbeat(long offset, long bytes) {
        line(offset, "link heartbeat  bytes " + bytes);
    }

    @Override
    public void snapshotData(long offset, long bytes) {
        line(offset, "snapshot data  bytes " + bytes);
    }

    @Override
    public boolean isRead() {
        return !out.checkError();
    }

    private void line(long offset, String text) {
        out.printf("%10d  %s%n", offset, text);
    }
}
