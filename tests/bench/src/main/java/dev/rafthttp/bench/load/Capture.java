package dev.rafthttp.bench.load;

import com.github.luben.zstd.ZstdInputStream;
import dev.rafthttp.bench.link.Link;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MsgAppV2Decoder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.KubernetesCorpus;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replays the messages of a captured msgappv2 stream in a loop, replacing their sender and recipient IDs with those of
 * the benchmark members. Confined to the sending thread.
 */
public final class Capture {
    private final List<Message> messages = new ArrayList<>();
    private int next;

    /**
     * Reads all messages into memory.
     *
     * @param file a stream body without block framing, or null for the Kubernetes corpus
     * @throws IOException if the file cannot be read or contains no messages
     */
    public Capture(@Nullable Path file) throws IOException {
        try (InputStream in = file == null
                        ? new ZstdInputStream(KubernetesCorpus.openCompressed())
                        : Files.newInputStream(file);
                FrameDecoder decoder = new MsgAppV2Decoder(0, 0, FrameLimits.DEFAULT)) {
            decoder.decode(ByteBuffer.wrap(in.readAllBytes()), new Readdressing());
        }
        if (messages.isEmpty()) {
            throw new IOException(file + " contains no messages");
        }
    }

    public Message next() {
        Message message = messages.get(next);
        next = (next + 1) % messages.size();
        return message;
    }

    /** Writes the messages in the Go peer's format, each with a big-endian 32-bit length prefix. */
    public void write(Path file) throws IOException {
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
            for (Message message : messages) {
                out.writeInt(message.getSerializedSize());
                message.writeTo(out);
            }
        }
    }

    private final class Readdressing implements FrameDecoder.FrameSink {
        @Override
        public boolean message(Message message, int encodedBytes) {
            messages.add(message.toBuilder()
                    .setFrom(Link.SENDER.value())
                    .setTo(Link.RECEIVER.value())
                    .build());
            return true;
        }

        @Override
        public void linkHeartbeat() {
            // Skipped because each transport generates its own link heartbeats.
        }
    }
}
