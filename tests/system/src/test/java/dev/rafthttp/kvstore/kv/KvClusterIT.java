package dev.rafthttp.kvstore.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.spi.TransportListener;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class KvClusterIT {
    @Test
    void shouldNotChoosePortOfClusterThatHasNotStartedYet() {
        List<URI> urls = new ArrayList<>();
        // Without a reservation, 240 random ports almost certainly include a duplicate.
        for (int i = 0; i < 40; i++) {
            try (KvCluster cluster = new KvCluster(3, i, true, false, member -> TransportListener.NONE)) {
                urls.addAll(cluster.peerUrls().values());
                urls.addAll(cluster.kvUrls().values());
            }
        }

        assertThat(urls).hasSize(240).doesNotHaveDuplicates();
    }
}
