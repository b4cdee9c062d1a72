package dev.rafthttp.admin.tap;

import com.google.gson.JsonObject;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import java.time.Instant;

/** The tap's output formats. */
enum TapLine {
    /** Column-aligned text. */
    TEXT {
        @Override
        String of(Instant time, RoutedMessage routed) {
            return time + "  " + MessageText.line(routed, routed.message().getSerializedSize());
        }

        @Override
        String missed(long messages) {
            return "… " + messages + " messages missed: reader too slow";
        }
    },
    /** One JSON object per line, containing the entire message. */
    JSON {
        @Override
        String of(Instant time, RoutedMessage routed) {
            return "{\"time\":\"" + time + "\",\"bytes\":" + routed.message().getSerializedSize() + ","
                    + MessageJson.fields(routed) + "}";
        }

        @Override
        String missed(long messages) {
            JsonObject json = new JsonObject();
            json.addProperty("missed", messages);
            return json.toString();
        }
    };

    abstract String of(Instant time, RoutedMessage routed);

    abstract String missed(long messages);
}
