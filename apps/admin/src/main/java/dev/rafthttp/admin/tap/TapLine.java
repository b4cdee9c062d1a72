package dev.rafthttp.admin.tap;

import com.google.gson.JsonObject;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import java.time.Instant;

/** The format of the tap's lines. */
enum TapLine {
    /** Text in columns. */
    TEXT {
        @Override
        String of(Instant time, RoutedMessage routed) {
            return time + "  " + MessageText.line(routed, routed.message().getSerializedSize());
        }

        @Override
        String missed(long messages) {
            return "… " + messages + " messages missed: they came faster than they were read";
        }
    },
    /** A JSON object with the whole message. */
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
