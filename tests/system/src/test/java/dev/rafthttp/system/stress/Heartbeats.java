package dev.rafthttp.system.stress;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Periodically sends heartbeats and votes on each link, and detects any that are lost. */
final class Heartbeats implements AutoCloseable {
    private static final long INTERVAL_MILLIS = 100;

    private final List<Link> links;
    private final int groups;
    private final AtomicLong rounds = new AtomicLong();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> ticks;

    Heartbeats(List<Link> links, int groups) {
        this.links = links;
        this.groups = groups;
        ticks = timer.scheduleWithFixedDelay(this::sendRound, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void sendRound() {
        long round = rounds.incrementAndGet();
        Message message = Message.newBuilder()
                .setType(round % 5 == 0 ? MessageType.MsgVote : MessageType.MsgHeartbeat)
                .build();
        long group = round % (groups + 1);
        links.stream()
                .collect(groupingBy(Link::from, mapping(link -> link.address(message, group, 0), toList())))
                .forEach(Member::send);
    }

    /** Stops sending. Throws if an earlier round failed. */
    void stop() throws Exception {
        if (ticks.isDone()) {
            ticks.get();
        }
        timer.shutdown();
    }

    /**
     * Describes each link on which the number of received heartbeats differs from the number sent. Call this after
     * {@link #stop}.
     */
    List<String> missing() {
        if (!timer.isTerminated()) {
            return List.of("round " + rounds + " is still being sent");
        }
        return links.stream()
                .filter(link -> arrived(link) != rounds.get())
                .map(link -> link + ": " + arrived(link) + " of " + rounds)
                .toList();
    }

    private static long arrived(Link link) {
        return link.to().heartbeatsFrom(link.from().id);
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
