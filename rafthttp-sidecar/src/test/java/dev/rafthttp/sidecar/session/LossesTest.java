package dev.rafthttp.sidecar.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.rafthttp.DropReason;
import dev.rafthttp.session.Loss;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the reports that wait for a node that does not read. */
class LossesTest {
    private final Losses losses = new Losses();

    private List<Loss> drain() {
        List<Loss> reports = new ArrayList<>();
        losses.drainTo(reports::add);
        return reports;
    }

    @Test
    void shouldMergeReportsWhenMemberAndReasonMatch() {
        losses.add(2, 7, DropReason.TOO_LARGE, "first");
        losses.add(2, 8, DropReason.TOO_LARGE, "second");
        losses.add(2, 7, DropReason.TOO_LARGE, "third");
        losses.add(2, 9, DropReason.UNREACHABLE, "");

        assertThat(drain())
                .extracting(Loss::getReason, Loss::getGroupsList, Loss::getDetail)
                .containsExactly(tuple("too_large", List.of(7L, 8L), "first"), tuple("unreachable", List.of(9L), ""));
        assertThat(drain()).isEmpty();
    }

    @Test
    void shouldWidenReportToAllGroupsWhenGroupLimitIsReached() {
        for (int group = 1; group <= Losses.MAX_PENDING; group++) {
            losses.add(2, group, DropReason.QUEUE_FULL, "");
        }
        losses.add(2, 1, DropReason.QUEUE_FULL, "");
        losses.add(3, 1, DropReason.QUEUE_FULL, "");

        assertThat(drain())
                .extracting(Loss::getMember, Loss::getGroupsCount)
                .containsExactly(tuple(2L, Losses.MAX_PENDING), tuple(3L, 0));

        losses.add(3, 1, DropReason.QUEUE_FULL, "");
        assertThat(drain()).extracting(Loss::getGroupsList).containsExactly(List.of(1L));
    }

    @Test
    void shouldOnlyExtendExistingReportsWhenReportLimitIsReached() {
        for (int member = 1; member <= Losses.MAX_PENDING + 1; member++) {
            losses.add(member, 0, DropReason.UNKNOWN_PEER, "");
        }
        losses.add(1, 0, DropReason.UNKNOWN_PEER, "detail");

        List<Loss> reports = drain();
        assertThat(reports.size()).isEqualTo(Losses.MAX_PENDING);
        assertThat(reports.get(0).getDetail()).isEqualTo("detail");
    }
}
