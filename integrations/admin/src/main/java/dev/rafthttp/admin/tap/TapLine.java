package dev.rafthttp.admin.tap;

import com.google.gson.JsonObject;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.MessageJsonEncoder;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.log.LogText;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** The tap's output formats. */
enum TapLine {
    /** Column-aligned text. */
    TEXT {
        @Override
        Pieces of(Instant time, RoutedMessage routed) {
            String text = MessageText.line(time, routed) + "\n";
            Queue<ByteBuffer> line = new ArrayDeque<>(List.of(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8))));
            return line::poll;
        }

        @Override
        String missed(long messages) {
            return "… " + LogText.count(messages, "message") + " skipped because the reader is too slow";
        }
    },
    /** One JSON object per line, containing the entire message. */
    JSON {
        @Override
        Pieces of(Instant time, RoutedMessage routed) {
            MessageJsonEncoder line = new MessageJsonEncoder()
                    .text("{\"time\":\"" + time + "\",\"bytes\":"
                            + routed.message().getSerializedSize() + ",");
            return MessageJson.appendFields(routed, line).text("}\n")::next;
        }

        @Override
        String missed(long messages) {
            JsonObject json = new JsonObject();
            json.addProperty("missed", messages);
            return json.toString();
        }
    };

    /** A line that is encoded on demand. */
    interface Pieces {
        /** Returns the next piece of the line in a heap buffer, or null at the end of the line. */
        @Nullable ByteBuffer next();
    }

    abstract Pieces of(Instant time, RoutedMessage routed);

    abstract String missed(long messages);

    /** Returns how much of the message may be copied while its line is being written. */
    long copiedBytes(RoutedMessage routed) {
        return this == JSON ? MessageJsonEncoder.copiedBytes(routed.message()) : 0;
    }
}
