package dev.rafthttp.examples.raft;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/** A test double for the transport. It records what the node sends, and lets the test play the other members. */
final class FakeTransport implements RaftTransport {
    interface Call {
        void run(RaftCallback callback) throws Exception;
    }

    final BlockingQueue<Message> sent = new LinkedBlockingQueue<>();

    /** Runs on the Raft thread, at the moment when the node sends a message. */
    volatile Consumer<Message> onSend = message -> {};

    volatile boolean isClosed;

    private final RaftCallback callback;
    private final Executor executor;
    private final SnapshotReceiver snapshots;

    FakeTransport(RaftCallback callback, Executor executor, SnapshotReceiver snapshots) {
        this.callback = callback;
        this.executor = executor;
        this.snapshots = snapshots;
    }

    /** Calls the node in one task of its executor, as the transport does, and waits for that task. */
    void call(Call call) throws Exception {
        CompletableFuture<Void> done = new CompletableFuture<>();
        executor.execute(() -> {
            try {
                call.run(callback);
                done.complete(null);
            } catch (Exception e) {
                done.completeExceptionally(e);
            }
        });
        done.get(60, SECONDS);
    }

    void deliver(Message.Builder... batch) throws Exception {
        call(node -> {
            for (Message.Builder message : batch) {
                node.process(envelope(message));
            }
        });
    }

    /** Stores the data first, and then passes the message to the node. */
    void deliverSnapshot(Message.Builder message, byte[] data) throws Exception {
        Envelope snapshot = envelope(message);
        snapshots.receive(
                snapshot, Files.write(snapshots.directory().resolve("upload"), data), any -> RaftCallback.ACCEPTED);
        call(node -> node.processSnapshot(snapshot));
    }

    private static Envelope envelope(Message.Builder message) {
        return new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message.build());
    }

    /** Waits for a message, and returns it after those that were sent before it. */
    List<Message> takeUntil(MessageType type, long to) throws InterruptedException {
        List<Message> taken = new ArrayList<>();
        while (true) {
            Message message = sent.take();
            taken.add(message);
            if (message.getType() == type && message.getTo() == to) {
                return taken;
            }
        }
    }

    Message next(MessageType type, long to) throws InterruptedException {
        List<Message> taken = takeUntil(type, to);
        return taken.get(taken.size() - 1);
    }

    @Override
    public void send(Message message) {
        onSend.accept(message);
        sent.add(message);
    }

    @Override
    public void send(List<Message> messages) {
        messages.forEach(this::send);
    }

    @Override
    public void send(Envelope envelope) {
        send(envelope.message());
    }

    @Override
    public void sendAll(List<Envelope> envelopes) {
        envelopes.forEach(this::send);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        try (data) {
            send(snapshot);
            return new CompletableFuture<>();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void start() {}

    @Override
    public void setPeers(Map<MemberId, List<URI>> members) {}

    @Override
    public void close() {
        isClosed = true;
    }
}
