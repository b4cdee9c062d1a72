package dev.rafthttp.bench.load;

import dev.rafthttp.MemberId;
import dev.rafthttp.bench.link.Link;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends messages to many receivers in round-robin order. A receiver whose window is full is skipped so that it does not
 * delay the others, just as Raft's flow control pauses a slow follower. All methods except {@link #arrived} must be
 * called on the sending thread.
 */
public final class RoundRobinLoad {
    private final List<MsgApps> messages = new ArrayList<>();
    private final List<Arrivals> received = new ArrayList<>();
    private final long window;

    /**
     * @param peers the number of receivers, which have consecutive IDs starting at {@link Link#RECEIVER}
     * @param window the maximum number of in-flight messages per receiver
     */
    public RoundRobinLoad(int peers, int size, long window) {
        this.window = window;
        for (int i = 0; i < peers; i++) {
            messages.add(new MsgApps(new MemberId(Link.RECEIVER.value() + i), 1, size));
            received.add(new Arrivals());
        }
    }

    /** Records a received message. Called on the reader thread. */
    public void arrived(Message message) {
        received.get((int) (message.getTo() - Link.RECEIVER.value())).add();
    }

    /** Sends messages to warm up the JIT compiler. See {@link WindowedLoad#warmUp}. */
    public void warmUp(Link link, long count, int seconds) {
        List<WindowedLoad> loads = loads(link);
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        do {
            run(loads, Math.min(count, window * 16));
        } while (System.nanoTime() < end);
    }

    /**
     * Distributes messages evenly across the receivers and waits until all have arrived.
     *
     * @param count the total number of messages
     * @return the elapsed time in seconds
     * @throws IllegalStateException if messages are lost
     */
    public double run(Link link, long count) {
        return run(loads(link), count);
    }

    private double run(List<WindowedLoad> loads, long count) {
        long start = System.nanoTime();
        long[] left = new long[loads.size()];
        for (int i = 0; i < left.length; i++) {
            left[i] = count / left.length + (i < count % left.length ? 1 : 0);
        }
        long allLeft = count;
        long deadline = start + WindowedLoad.TIMEOUT_NANOS;
        while (allLeft > 0 && System.nanoTime() - deadline < 0) {
            long sent = sendInTurn(loads, left);
            allLeft -= sent;
            if (sent == 0) {
                awaitAnyRefill(loads, left, deadline);
            } else {
                deadline = System.nanoTime() + WindowedLoad.TIMEOUT_NANOS;
            }
        }
        loads.forEach(WindowedLoad::awaitAll);
        return (System.nanoTime() - start) / 1e9;
    }

    /**
     * Parks the calling thread until at least one receiver's window has room for more messages. May return spuriously.
     */
    private static void awaitAnyRefill(List<WindowedLoad> loads, long[] left, long deadline) {
        for (int i = 0; i < left.length; i++) {
            if (left[i] > 0 && loads.get(i).signalAtRefill()) {
                return;
            }
        }
        LockSupport.parkNanos(deadline - System.nanoTime());
    }

    /** Sends one message to each receiver whose window is open and returns the number sent. */
    private static long sendInTurn(List<WindowedLoad> loads, long[] left) {
        long sent = 0;
        for (int i = 0; i < left.length; i++) {
            if (left[i] > 0 && loads.get(i).isWindowOpen()) {
                loads.get(i).send(1);
                left[i]--;
                sent++;
            }
        }
        return sent;
    }

    /**
     * Creates one load per receiver. Must be called while no messages are in flight, because each load initializes its
     * sent count from the received count.
     */
    private List<WindowedLoad> loads(Link link) {
        List<WindowedLoad> loads = new ArrayList<>();
        for (int i = 0; i < messages.size(); i++) {
            loads.add(new WindowedLoad(link, messages.get(i)::next, received.get(i), window));
        }
        return loads;
    }
}
