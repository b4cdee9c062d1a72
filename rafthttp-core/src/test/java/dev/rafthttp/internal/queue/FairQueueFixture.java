package dev.rafthttp.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A queue that drops messages above a byte limit, as it does under a memory budget. */
abstract class FairQueueFixture {
    static final int MIB = 1 << 20;
    static final int MAX_BYTES = 8 * MIB;
    static final long HEALTHY = 1_000_000;
    static final ByteString DATA = ByteString.copyFrom(new byte[MAX_BYTES + MIB]);

    long nanos;
    long offered;
    final FairQueue queue = new FairQueue(() -> nanos);
    final List<Envelope> dropped = new ArrayList<>();

    Envelope envelope(long group, MessageType type, int bytes) {
        Message.Builder message = Message.newBuilder().setType(type).setIndex(offered++);
        return new Envelope(
                new MemberId(2),
                group,
                message.setContext(DATA.substring(0, bytes)).build());
    }

    boolean offer(long group, MessageType type, int bytes) {
        Envelope envelope = envelope(group, type, bytes);
        List<Envelope> lost = List.of(envelope);
        if (queue.offer(new QueuedMessage(envelope), 4096)) {
            long excess = queue.bytes() - MAX_BYTES;
            lost = excess > 0 ? envelopes(queue.drop(Math.max(excess, MAX_BYTES / 16), 0)) : List.of();
        }
        dropped.addAll(lost);
        assertThat(queue.bytes()).isLessThanOrEqualTo(MAX_BYTES);
        return lost.stream()
                .noneMatch(
                        each -> each.message().getIndex() == envelope.message().getIndex());
    }

    static List<Envelope> envelopes(List<QueuedMessage> messages) {
        return messages.stream().map(QueuedMessage::envelope).toList();
    }

    boolean offer(long group, int bytes) {
        return offer(group, MessageType.MsgApp, bytes);
    }

    int flood(long group, int bytes) {
        int accepted = 0;
        while (offer(group, bytes)) {
            accepted++;
        }
        return accepted;
    }

    /** Dequeues about {@code bytes} bytes and returns the number of bytes dequeued for each group. */
    Map<Long, Long> poll(long bytes) {
        Map<Long, Long> byGroup = new HashMap<>();
        for (long left = bytes; left > 0 && queue.messages() > 0; ) {
            Envelope next =
                    Objects.requireNonNull(queue.poll(Integer.MAX_VALUE, true)).envelope();
            byGroup.merge(next.group(), (long) next.message().getSerializedSize(), Long::sum);
            left -= next.message().getSerializedSize();
        }
        return byGroup;
    }
}
