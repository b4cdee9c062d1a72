package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.TcpProxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Repeatedly drops connections while messages flow on both lanes. */
@Tag("network")
class BrokenStreamIT {
    private static final long SEED = 20261124;
    private static final int CUTS = 200;

    /**
     * The number of disconnects to test in etcd's dialect. It is lower than for the push dialect because each redial
     * takes 100 ms instead of 50 ms.
     */
    private static final int ETCD_CUTS = 60;

    private static final int MAX_MESSAGES_A_CUT = 3_000;
    private static final long SENDER = 1;
    private static final long RECEIVER = 2;

    private final List<String> violations = Collections.synchronizedList(new ArrayList<>());
    /**
     * The last index received for each lane and message type. Types are tracked separately because urgent messages may
     * overtake others.
     */
    private final Map<String, Long> last = new ConcurrentHashMap<>();

    private final Set<Long> seen = Collections.synchronizedSet(new HashSet<>());
    private final AtomicLong received = new AtomicLong();
    private final AtomicLong lastReceivedNanos = new AtomicLong();

    @ParameterizedTest
    @EnumSource
    void shouldPreserveOrderAndAccountingWhenConnectionsDrop(Dialect dialect) throws InterruptedException {
        Random random = new Random(SEED);
        boolean isPush = dialect == Dialect.PUSH;
        int cuts = isPush ? CUTS : ETCD_CUTS;
        try (TestMember receiver = new TestMember(
                        RECEIVER,
                        this::receive,
                        builder -> TestMember.productionTimers(builder).peerDialect(dialect));
                TestMember sender = new TestMember(
                        SENDER,
                        (lane, message) -> {},
                        builder -> TestMember.productionTimers(builder).peerDialect(dialect));
                // Place the TCP proxy in front of the member that accepts the streams.
                TcpProxy link = new TcpProxy(isPush ? receiver.url() : sender.url())) {
            receiver.addPeer(sender, isPush ? sender.url() : link.url());
            sender.addPeer(receiver, isPush ? link.url() : receiver.url());
            await().until(() ->
                    sender.isAttached(receiver.id(), Lane.MSGAPP) && sender.isAttached(receiver.id(), Lane.MESSAGE));

            AtomicBoolean stop = new AtomicBoolean();
            AtomicLong sent = new AtomicLong();
            Thread producer = new Thread(() -> produce(sender, stop, sent), "producer");
            producer.setUncaughtExceptionHandler((thread, thrown) -> violations.add("send threw " + thrown));
            producer.start();
            List<Long> pausesNanos = new ArrayList<>();
            for (int cut = 0; cut < cuts; cut++) {
                long until = received.get() + 1 + random.nextInt(MAX_MESSAGES_A_CUT);
                awaitReceived(until);
                long cutNanos = System.nanoTime();
                link.cut();
                // Messages that were already buffered arrive immediately, so wait for a later message to measure the
                // outage.
                await().pollInterval(1, TimeUnit.MILLISECONDS)
                        .atMost(30, TimeUnit.SECONDS)
                        .until(() -> lastReceivedNanos.get() - cutNanos > TimeUnit.MILLISECONDS.toNanos(20));
                pausesNanos.add(lastReceivedNanos.get() - cutNanos);
            }
            stop.set(true);
            producer.join();
            await().atMost(30, TimeUnit.SECONDS)
                    .untilAsserted(() -> assertThat(inFlight(sender, receiver, sent.get()))
                            .as(() -> "in flight, of " + sent + ": "
                                    + sender.statusOf(receiver.id()).lanes())
                            .isZero());

            Collections.sort(pausesNanos);
            System.out.printf(
                    "%s dialect, %d cuts, seed %d: %d messages sent, %d received, %s; traffic back after median"
                            + " %d ms, longest %d ms%n",
                    dialect.label(),
                    cuts,
                    SEED,
                    sent.get(),
                    received.get(),
                    account(sender, receiver),
                    TimeUnit.NANOSECONDS.toMillis(pausesNanos.get(cuts / 2)),
                    TimeUnit.NANOSECONDS.toMillis(pausesNanos.get(cuts - 1)));
            assertThat(violations).as("seed " + SEED).isEmpty();
            Account account = account(sender, receiver);
            assertThat(account.inDoubt + account.dropped)
                    .as("messages lost to dropped connections")
                    .isPositive();
            assertThat(account.carried + account.inDoubt + account.dropped).isEqualTo(sent.get());
            await().untilAsserted(() -> assertThat(received.get())
                    .isBetween(isPush ? account.carried : cuts, account.carried + account.inDoubt));
        }
    }

    private void awaitReceived(long count) {
        await().pollInterval(1, TimeUnit.MILLISECONDS)
                .atMost(30, TimeUnit.SECONDS)
                .until(() -> received.get() >= count);
    }

    /** Sends numbered MsgApp and MsgHeartbeatResp messages alternately. */
    private void produce(TestMember sender, AtomicBoolean stop, AtomicLong sent) {
        while (!stop.get()) {
            long number = sent.incrementAndGet();
            sender.transport().send(number % 2 == 0 ? msgApp(number) : heartbeatResponse(number));
            if (number % 64 == 0) {
                LockSupport.parkNanos(500_000);
            }
        }
    }

    private static Message msgApp(long number) {
        return TestMember.message(MessageType.MsgApp, SENDER, RECEIVER, number).toBuilder()
                .setLogTerm(1)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(number + 1).setData(dataOf(number)))
                .build();
    }

    private static Message heartbeatResponse(long number) {
        return TestMember.message(MessageType.MsgHeartbeatResp, SENDER, RECEIVER, number).toBuilder()
                .setContext(dataOf(number))
                .build();
    }

    /** Returns a payload unique to the message number. */
    private static ByteString dataOf(long number) {
        byte[] data = new byte[128];
        new Random(number).nextBytes(data);
        return ByteString.copyFrom(data);
    }

    private void receive(Lane lane, Message message) {
        long number = message.getIndex();
        if (!message.equals(number % 2 == 0 ? msgApp(number) : heartbeatResponse(number))) {
            violations.add("altered: " + message);
        }
        if (!seen.add(number)) {
            violations.add("repeated on " + lane + ": " + number);
        }
        Long before = last.put(lane + " " + message.getType(), number);
        // Posts may be reordered, but each stream lane must preserve message order, even across reconnects.
        if (lane != Lane.PIPELINE && before != null && before >= number) {
            violations.add("reordered on " + lane + ": " + number + " after " + before);
        }
        received.incrementAndGet();
        lastReceivedNanos.set(System.nanoTime());
    }

    /**
     * The sender's message counts.
     *
     * @param carried the number of messages that were delivered or, in etcd's dialect, written to a stream
     */
    private record Account(long carried, long inDoubt, long dropped) {}

    private static Account account(TestMember sender, TestMember receiver) {
        boolean isPush = sender.statusOf(receiver.id()).dialect() == Dialect.PUSH;
        long carried = 0;
        long inDoubt = 0;
        long dropped = 0;
        for (Map.Entry<Lane, PeerStatus.LaneStatus> each :
                sender.statusOf(receiver.id()).lanes().entrySet()) {
            PeerStatus.LaneStatus lane = each.getValue();
            carried += isPush || each.getKey() == Lane.PIPELINE ? lane.delivered() : lane.sent() - lane.inDoubt();
            inDoubt += lane.inDoubt();
            dropped +=
                    lane.dropped().values().stream().mapToLong(Long::longValue).sum();
        }
        return new Account(carried, inDoubt, dropped);
    }

    private static long inFlight(TestMember sender, TestMember receiver, long sent) {
        Account account = account(sender, receiver);
        return sent - account.carried - account.inDoubt - account.dropped;
    }
}
