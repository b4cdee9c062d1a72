package dev.rafthttp.bench.load;

import dev.rafthttp.MemberId;
import dev.rafthttp.bench.link.Link;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends one message to each of many receivers, again and again. Each receiver has its own window. If the window is
 * full, the receiver is left out, like a follower that Raft's flow control has paused, so it does not delay the others.
 * All methods but {@link #arrived} belong to the sending thread.
 */
public final class RoundRobinLoad {
    private final List<MsgApps> messages = new ArrayList<>();
    private final List<Arrivals> received = new ArrayList<>();
    private final long window;

    /**
     * @param peers whose IDs follow each other from {@link Link#RECEIVER}'s on
     * @param window messages that may be on the way to each
     */
    public RoundRobinLoad(int peers, int size, long window) {
        this.window = window;
        for (int i = 0; i < peers; i++) {
            messages.add(new MsgApps(new MemberId(Link.RECEIVER.value() + i), 1, size));
            received.add(new Arrivals());
        }
    }

    /** Takes a message from the link, on the thread that reads it. */
    public void arrived(Message message) {
        received.get((int) (message.getTo() - Link.RECEIVER.value())).add();
    }

    /** As {@link WindowedLoad#warmUp}. */
    public void warmUp(Link link, long count, int seconds) {
        List<WindowedLoad> loads = loads(link);
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        do {
            run(loads, Math.min(count, window * 16));
        } while (System.nanoTime() < end);
    }

    /**
     * Sends as many messages to each receiver as to the others and waits until all have arrived.
     *
     * @param count of all together
     * @return the seconds it took
     * @throws IllegalStateException if some do not arrive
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
        long giveUp = start + WindowedLoad.GIVE_UP_NANOS;
        while (allLeft > 0 && System.nanoTime() - giveUp < 0) {
            long sent = sendInTurn(loads, left);
            allLeft -= sent;
            if (sent == 0) {
                awaitAnyRefill(loads, left, giveUp);
            } else {
                giveUp = System.nanoTime() + WindowedLoad.GIVE_UP_NANOS;
            }
        }
        loads.forEach(WindowedLoad::awaitAll);
        return (System.nanoTime() - start) / 1e9;
    }

    /** The windows of all remaining receivers are full. Parks until one of them is to be refilled; may return sooner. */
    private static void awaitAnyRefill(List<WindowedLoad> loads, long[] left, long giveUp) {
        for (int i = 0; i < left.length; i++) {
            if (left[i] > 0 && loads.get(i).signalAtRefill()) {
                return;
            }
        }
        LockSupport.parkNanos(giveUp - System.nanoTime());
    }

    /** Sends one message to each receiver whose window is not full. Returns the number of messages. */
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

    /** Made while nothing is on the way, when their counts begin at the receivers'. */
    private List<WindowedLoad> loads(Link link) {
        List<WindowedLoad> loads = new ArrayList<>();
        for (int i = 0; i < messages.size(); i++) {
            loads.add(new WindowedLoad(link, messages.get(i)::next, received.get(i), window));
        }
        return loads;
    }
}
