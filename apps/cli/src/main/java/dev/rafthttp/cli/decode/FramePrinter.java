package dev.rafthttp.cli.decode;

import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import java.io.PrintWriter;

/**
 * Prints one line per frame, as text or as a JSON object.
 *
 * @param from the sender's member ID, which group frames omit; 0 if unknown
 * @param to the receiver's member ID; 0 if unknown
 */
record FramePrinter(PrintWriter out, boolean json, long from, long to) implements CaptureDecoder.Listener {
    @Override
    public void message(long offset, long size, long group, Message message) {
        RoutedMessage routed = group == 0 ? RoutedMessage.of(message) : new RoutedMessage(group, from, to, message);
        print(offset, size, json ? MessageJson.fields(routed) : MessageText.line(routed, size));
    }

    @Override
    public void linkHeartbeat(long offset, long size) {
        print(offset, size, json ? "\"linkHeartbeat\":true" : "link heartbeat  bytes " + size);
    }

    @Override
    public void snapshotData(long offset, long size) {
        print(offset, size, json ? "\"snapshotData\":true" : "snapshot data  bytes " + size);
    }

    private void print(long offset, long size, String content) {
        if (json) {
            out.printf("{\"offset\":%d,\"bytes\":%d,%s}%n", offset, size, content);
        } else {
            out.printf("%10d  %s%n", offset, content);
        }
    }
}
