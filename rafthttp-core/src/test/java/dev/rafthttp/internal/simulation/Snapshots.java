package dev.rafthttp.internal.simulation;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Sends snapshots and verifies that each is delivered intact and at most once. Also verifies that the sender's Raft
 * callback is notified exactly once of each outcome.
 */
final class Snapshots {

    /** Substrings of the error messages that the simulation is expected to trigger. */
    private static final List<String> ERRORS = List.of("not enough space", "was removed", "single post");

    /** Snapshots are sent in any term up to this one, so that uploads from different members make each other obsolete. */
    private static final int LAST_TERM = 2;

    private final World world;
    private final Checker checker;

    /** All snapshots, indexed by snapshot number. Each message carries its number in the {@code commit} field. */
    private final List<Content> contents = new ArrayList<>();

    /** Number of completed snapshots that have not been reported to Raft yet. */
    private final Map<Report, Integer> unreported = new HashMap<>();

    private int inFlight;

    private record Report(Member from, MemberId to, SnapshotStatus status) {}

    /** A snapshot message and its data. The same snapshot may be sent several times. */
    private static final class Content {
        final Message message;
        final ByteString data;
        int sent;
        int arrived;
        int finished;

        Content(Message message, ByteString data) {
            this.message = message;
            this.data = data;
        }
    }

    Snapshots(World world, Checker checker) {
        this.world = world;
        this.checker = checker;
    }

    /**
     * Creates a snapshot. Indexes and sizes are often reused, so that an upload can encounter a partial file from an
     * earlier attempt.
     */
    private Content newContent(Link link, long term, int bytes) {
        int same = world.chance(3) ? world.random.nextInt(bytes + 1) : bytes;
        ByteString data = Checker.DATA.substring(0, same).concat(Checker.DATA.substring(same + 1, bytes + 1));
        Message message = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(link.owner.id.value())
                .setTo(link.to.value())
                .setTerm(term)
                .setCommit(contents.size())
                .setSnapshot(Snapshot.newBuilder()
                        .setData(Checker.DATA.substring(0, world.chance(10) ? 70 << 10 : 0))
                        .setMetadata(SnapshotMetadata.newBuilder()
                                .setTerm(link.owner.id.value())
                                .setIndex(1 + world.random.nextInt(2))))
                .build();
        Content content = new Content(message, data);
        contents.add(content);
        return content;
    }

    /** Returns the snapshots sent between the link's two members, including those sent before a restart. */
    private Stream<Content> between(Link link) {
        return contents.stream()
                .filter(each ->
                        each.message.getFrom() == link.owner.id.value() && each.message.getTo() == link.to.value());
    }

    int sentBetween(Link link) {
        return (int) between(link).count();
    }

    /** Sends a new snapshot or resends the previous one. */
    void sendAny(Link link) {
        Content content = between(link)
                .reduce((earlier, later) -> later)
                .filter(each -> world.chance(3))
                .orElseGet(() -> newContent(
                        link,
                        world.random.nextInt(LAST_TERM + 1),
                        world.anyOf(List.of(0, 1_000, 90_000, 200_000, 200_000))));
        send(link, content, failure -> {
            ERRORS.stream().filter(failure::contains).forEach(error -> checker.saw("snapshot: " + error));
            world.require(!failure.contains("cannot start snapshot transfer"), () -> failure);
        });
    }

    void sendWithoutFaults(Link link) {
        send(
                link,
                newContent(link, LAST_TERM, 50_000),
                failure -> world.require(false, () -> "snapshot failed without a fault: " + failure));
    }

    private void send(Link link, Content content, Consumer<String> failed) {
        FileChannel channel = link.owner.disk().open(content.data);
        content.sent++;
        inFlight++;
        SnapshotSource source = Disk.unchecked(() -> SnapshotSource.of(channel));
        link.sendSnapshot(content.message, source).whenComplete((done, failure) -> {
            inFlight--;
            require(!channel.isOpen(), content, "completed without closing its source");
            SnapshotStatus status = failure == null ? SnapshotStatus.FINISH : SnapshotStatus.FAILURE;
            unreported.merge(new Report(link.owner, link.to, status), 1, Integer::sum);
            if (failure == null) {
                require(++content.finished <= content.arrived, content, "succeeded without being delivered");
                checker.saw("snapshot: delivered");
            } else {
                failed.accept(String.valueOf(failure.getMessage()));
            }
        });
    }

    void reported(Member from, MemberId to, SnapshotStatus status) {
        world.note(status == SnapshotStatus.FINISH ? 1 : 2);
        unreported.merge(new Report(from, to, status), -1, Integer::sum);
    }

    void arrived(Member receiver, Message message) {
        Content content = contents.get((int) message.getCommit());
        require(content.message.equals(message) && message.getTo() == receiver.id.value(), content, "was altered");
        require(
                content.data.equals(receiver.disk().claim(message.getSnapshot().getMetadata())),
                content,
                "was delivered with wrong data");
        require(++content.arrived <= content.sent, content, "was delivered twice");
    }

    private void require(boolean condition, Content content, String message) {
        world.require(condition, () -> "snapshot number " + content.message.getCommit() + " " + message);
    }

    /** Checks the final invariants after all work has finished. */
    void checkClosed() {
        world.require(inFlight == 0, () -> inFlight + " snapshots have no outcome");
        unreported.forEach((report, missing) -> world.require(
                missing == 0, () -> missing + " reports of " + report.status + " are missing at " + report.from.id));
    }
}
