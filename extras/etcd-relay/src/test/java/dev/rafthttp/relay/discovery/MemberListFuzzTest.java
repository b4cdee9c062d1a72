package dev.rafthttp.relay.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.relay.fixture.ListingMember;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the parser for etcd's member list. */
public class MemberListFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 5_000;

    /** The Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, MemberListFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldRejectOrRoundTripAnyInput(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] body) {
        MemberList list;
        try {
            list = MemberList.parse(Relays.CLUSTER, body);
        } catch (IllegalArgumentException rejected) {
            return;
        }
        byte[] serialized = ListingMember.json(list).getBytes(StandardCharsets.UTF_8);
        assertThat(MemberList.parse(list.cluster(), serialized)).isEqualTo(list);
        assertThat(list.members()).extracting(ListedMember::id).doesNotHaveDuplicates();
    }
}
