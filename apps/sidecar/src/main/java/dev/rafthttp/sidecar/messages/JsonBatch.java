package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.admin.json.MessageJsonEncoder;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.Nullable;

/** Encodes messages as JSON, one object per line. */
final class JsonBatch implements MessageBatch {
    private final MessageJsonEncoder lines = new MessageJsonEncoder();

    @Override
    public void add(Envelope envelope) {
        lines.text("{").route(envelope).fields(envelope.message()).text("}\n");
    }

    @Override
    public @Nullable ByteBuffer next() {
        return lines.next();
    }

    @Override
    public void clear() {}

    @Override
    public Pieces encode(ReceivedSnapshot snapshot) {
        Envelope envelope = snapshot.envelope();
        Message message = envelope.message();
        FileChannel data = snapshot.inlineData();
        MessageJsonEncoder line = new MessageJsonEncoder().text("{").route(envelope);
        if (data == null) {
            line.fields(message);
        } else {
            line.fields(message.toBuilder().clearSnapshot().build())
                    .text(",\"snapshot\":{")
                    .fields(message.getSnapshot().toBuilder().clearData().build())
                    .text(",\"data\":")
                    .base64(Channels.newInputStream(data))
                    .text("}");
        }
        snapshot.separateDataBytes().ifPresent(bytes -> line.text(",\"separateDataBytes\":\"" + bytes + "\""));
        return line.text("}\n")::next;
    }
}
