package dev.rafthttp;

import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Connects a Raft node that must block when it takes a message. It calls the node on a few threads of its own, not on
 * the transport's.
 *
 * <p>Proposals have separate threads, because they wait while there is no leader, and the votes that elect one must not
 * wait behind them. The transport bounds how many messages wait for a thread: one per stream, one per post, and one
 * proposal per peer. Each message is handed from one thread to another, which costs time. A Raft node with a queue of
 * its own should implement {@link RaftCallback} directly.
 *
 * <p>Reports are passed on directly. They must not block.
 */
public final class BlockingRaft implements RaftCallback, AutoCloseable {
    /** How long a thread without work is kept alive. */
    private static final Duration KEPT = Duration.ofSeconds(10);

    private final Taker taker;
    private final RaftCallback reports;
    private final ExecutorService messages;
    private final ExecutorService proposals;

    /** Takes messages, and may block. Called by several threads at the same time, but in order for one stream. */
    @FunctionalInterface
    public interface Taker {
        /**
         * Takes a message.
         *
         * @param sender the peer whose stream or post brought it
         * @throws InterruptedException if the {@link BlockingRaft} is closed meanwhile
         * @throws Exception as {@link RaftCallback#process}
         */
        void take(Message message, MemberId sender) throws Exception;
    }

    /**
     * Creates the threads' pools. Threads start when they are needed.
     *
     * @param taker receives the messages
     * @param reports receives everything else. Its {@link RaftCallback#process} is not called
     * @param name the beginning of the threads' names. The threads are daemons
     * @param threads how many threads may wait in {@code taker} with messages other than proposals, 1 or more. Each
     *     peer has two streams. As many more threads may wait with proposals
     */
    public BlockingRaft(Taker taker, RaftCallback reports, String name, int threads) {
        if (threads < 1) {
            throw new IllegalArgumentException(threads + " threads: expected 1 or more");
        }
        this.taker = Objects.requireNonNull(taker, "taker");
        this.reports = Objects.requireNonNull(reports, "reports");
        this.messages = pool(name + "-messages", threads);
        this.proposals = pool(name + "-proposals", threads);
    }

    private static ExecutorService pool(String name, int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, KEPT.toMillis(), TimeUnit.MILLISECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    @Override
    public CompletionStage<Void> process(Message message) {
        return process(message, new MemberId(message.getFrom()));
    }

    @Override
    public CompletionStage<Void> process(Message message, MemberId sender) {
        Delivery delivery = new Delivery(message, sender);
        (message.getType() == MessageType.MsgProp ? proposals : messages).execute(delivery);
        return delivery.taken;
    }

    /** A message on its way to a thread. */
    private final class Delivery implements Runnable {
        private final Message message;
        private final MemberId sender;
        private final CompletableFuture<Void> taken = new CompletableFuture<>();

        Delivery(Message message, MemberId sender) {
            this.message = message;
            this.sender = sender;
        }

        @Override
        public void run() {
            try {
                taker.take(message, sender);
                taken.complete(null);
            } catch (InterruptedException e) {
                reject();
            } catch (Exception | Error e) {
                taken.completeExceptionally(e);
            }
        }

        void reject() {
            taken.completeExceptionally(new RejectedExecutionException("Raft is closing"));
        }
    }

    @Override
    public boolean acceptsUnknownTypes() {
        return reports.acceptsUnknownTypes();
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return reports.isIdRemoved(id);
    }

    @Override
    public void reportUnreachable(MemberId id) {
        reports.reportUnreachable(id);
    }

    @Override
    public void reportSlow(MemberId id, LinkStatus link) {
        reports.reportSlow(id, link);
    }

    @Override
    public void reportSnapshot(MemberId id, SnapshotStatus status) {
        reports.reportSnapshot(id, status);
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        reports.reportRemoved(cause);
    }

    /** Interrupts all threads that wait. All later messages fail with {@link RejectedExecutionException}. */
    @Override
    public void close() {
        reject(messages.shutdownNow());
        reject(proposals.shutdownNow());
    }

    private static void reject(List<Runnable> left) {
        left.forEach(each -> ((Delivery) each).reject());
    }
}
