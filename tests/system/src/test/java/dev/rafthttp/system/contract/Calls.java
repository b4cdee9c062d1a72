package dev.rafthttp.system.contract;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** The example in docs/guides/message-formats.md for a library with calls and replies. */
final class Calls implements RaftCallback {
    private final AtomicLong lastId = new AtomicLong(new SecureRandom().nextLong());
    private final Map<Key, CompletableFuture<ByteString>> waiting = new ConcurrentHashMap<>();
    private final MemberId local;
    private final Function<ByteString, CompletionStage<ByteString>> handler;
    final RaftTransport transport;

    private record Key(MemberId peer, long id) {}

    Calls(
            MemberId local,
            Function<RaftCallback, RaftTransport> build,
            Function<ByteString, CompletionStage<ByteString>> handler) {
        this.local = local;
        this.handler = handler;
        this.transport = build.apply(this);
    }

    /** Never wait for the result on the callback's executor, because the reply arrives there. */
    CompletableFuture<ByteString> call(MemberId peer, ByteString request, boolean hasEntries, Duration timeout) {
        Key key = new Key(peer, lastId.incrementAndGet());
        CompletableFuture<ByteString> reply = new CompletableFuture<>();
        waiting.put(key, reply);
        reply.orTimeout(timeout.toMillis(), MILLISECONDS).whenComplete((value, failure) -> waiting.remove(key));
        send(hasEntries ? MessageType.MsgApp : MessageType.MsgHeartbeat, key, request);
        return reply;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        Message message = envelope.message();
        Key key = new Key(
                envelope.peer(), message.getContext().asReadOnlyByteBuffer().getLong());
        ByteString payload = message.getContext().substring(Long.BYTES);
        if (message.getType() != MessageType.MsgHeartbeatResp) {
            // Do not return this stage: the stream would pause until the reply.
            handler.apply(payload).thenAccept(reply -> send(MessageType.MsgHeartbeatResp, key, reply));
        } else {
            // A reply that arrives after its call has failed finds nothing.
            Optional.ofNullable(waiting.get(key)).ifPresent(reply -> reply.complete(payload));
        }
        return ACCEPTED;
    }

    @Override
    public void reportUnreachable(MemberId peer) {
        waiting.forEach((key, reply) -> {
            if (key.peer().equals(peer)) {
                reply.completeExceptionally(new IOException("peer " + peer + " is unreachable"));
            }
        });
    }

    private void send(MessageType type, Key key, ByteString payload) {
        ByteString id = ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, key.id()));
        transport.send(Message.newBuilder()
                .setType(type)
                .setFrom(local.value())
                .setTo(key.peer().value())
                .setContext(id.concat(payload))
                .build());
    }
}
