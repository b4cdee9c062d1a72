package dev.rafthttp.kvstore.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.store.DataDirectory;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs three members over a list of messages. A member with a used store sends pre-votes, as Raft would. */
class FirstStartTest {
    private static final List<MemberId> IDS = List.of(new MemberId(1), new MemberId(2), new MemberId(3));

    private final Map<MemberId, Member> members = new HashMap<>();
    private final List<Message> inFlight = new ArrayList<>();

    @TempDir
    Path directory;

    private record Member(DataDirectory data, FirstStart start) {}

    @BeforeEach
    void start() throws IOException {
        for (MemberId id : IDS) {
            restart(id, "data");
        }
    }

    @AfterEach
    void close() throws IOException {
        for (Member member : members.values()) {
            member.data.close();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void shouldStartAllMembersWhenTheyAreKilledAndMessagesAreLostOrLate(long defaultSeed) throws IOException {
        long seed = Seed.or(defaultSeed);
        Random random = new Random(seed);
        for (int step = 0; step < 5000 && !members.values().stream().allMatch(m -> m.data.isUsed()); step++) {
            MemberId id = IDS.get(random.nextInt(3));
            int action = random.nextInt(40);
            if (action == 0) {
                restart(id, "data");
            } else if (action < 12) {
                advance(id);
            } else if (!inFlight.isEmpty()) {
                Message message = inFlight.remove(random.nextInt(inFlight.size()));
                if (action > 15) {
                    deliver(message);
                }
            }
            if (members.get(id).data.isUsed()) {
                assertThat(members.values()).as(Seed.howToRepeat(seed)).allMatch(member -> member.data.hasStore());
            }
        }

        assertThat(members.values()).as(Seed.howToRepeat(seed)).allMatch(member -> member.data.isUsed());
    }

    @Test
    void shouldNotFoundAnotherClusterWhenTwoMembersAreEmptiedAndOldAnswersArrive() throws IOException {
        List<Message> old = new ArrayList<>();
        for (int round = 0; round < 5; round++) {
            old.addAll(exchange(IDS));
        }
        old.removeIf(message -> message.getType() == MessageType.MsgPreVote);
        List<MemberId> emptied = IDS.subList(0, 2);
        for (MemberId id : emptied) {
            restart(id, "empty");
        }

        old.forEach(this::deliver);
        for (int round = 0; round < 5; round++) {
            exchange(emptied);
        }
        exchange(List.of(IDS.get(2)));

        for (MemberId id : emptied) {
            assertThatThrownBy(() -> advance(id)).hasMessageContainingAll("has lost its data", "a new cluster");
            assertThat(members.get(id).data.hasStore()).isFalse();
        }
    }

    private List<Message> exchange(List<MemberId> running) throws IOException {
        for (MemberId id : running) {
            advance(id);
        }
        List<Message> sent = List.copyOf(inFlight);
        inFlight.clear();
        sent.forEach(this::deliver);
        return sent;
    }

    private void restart(MemberId id, String volume) throws IOException {
        Member killed = members.get(id);
        if (killed != null) {
            killed.data.close();
        }
        DataDirectory data = new DataDirectory(directory.resolve(volume + id), new ClusterId(1), id);
        members.put(id, new Member(data, new FirstStart(id, IDS, data)));
    }

    private void advance(MemberId id) throws IOException {
        Member member = members.get(id);
        if (member.data.isUsed()) {
            IDS.stream()
                    .filter(other -> !other.equals(id))
                    .forEach(other -> inFlight.add(Message.newBuilder()
                            .setType(MessageType.MsgPreVote)
                            .setFrom(id.value())
                            .setTo(other.value())
                            .build()));
        } else if (member.start.advance(inFlight::add).isEmpty()) {
            member.data.openStore().close();
        }
    }

    private void deliver(Message message) {
        members.get(new MemberId(message.getTo()))
                .start
                .receive(new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message));
    }
}
