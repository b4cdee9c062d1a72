package dev.rafthttp.conformance.member;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class IdsTest {
    /** The expected IDs come from a real etcd 3.4.23 cluster. */
    @Test
    void shouldDeriveSameIdsAsEtcd() {
        Ids ids = Ids.derived("lab", "http://127.0.0.1:11380", "http://127.0.0.1:11381", "http://127.0.0.1:11382");

        assertThat(ids)
                .isEqualTo(new Ids(
                        0x2d1b1a9e7e94b7cbL, 0x2d6ad8dfaeaf7635L, 0xbf6e0f83ce820b52L, 1_126_888_052_996_455_473L));
    }
}
