package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rafthttp.microraft.MemberEndpoint;
import io.microraft.RaftEndpoint;
import org.junit.jupiter.api.Test;

class MicroRaftTest {
    @Test
    void shouldResolveMicroRaftAndTransportTransitively() throws Exception {
        RaftEndpoint endpoint = MemberEndpoint.of(1, "http://127.0.0.1:2380");
        assertEquals("1", endpoint.getId().toString());
        TwoMembers.exchangeMessages();
    }

    @Test
    void shouldNotResolveRocksDb() {
        assertThrows(ClassNotFoundException.class, () -> Class.forName("org.rocksdb.RocksDB"));
    }
}
