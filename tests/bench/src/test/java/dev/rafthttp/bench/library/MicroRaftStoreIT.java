package dev.rafthttp.bench.library;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.FreeUrls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("bench")
class MicroRaftStoreIT {
    @ParameterizedTest
    @ValueSource(classes = {MicroRaftOverRafthttp.class, MicroRaftOverGrpc.class})
    void shouldAcknowledgeWriteAfterElection(Class<? extends MicroRaftStore> type, @TempDir Path directory)
            throws Exception {
        List<Integer> ports =
                Stream.generate(FreeUrls::next).limit(3).map(URI::getPort).toList();
        try (MicroRaftStore store = type.getConstructor(Path.class, List.class).newInstance(directory, ports)) {
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptionsInstanceOf(RuntimeException.class)
                    .untilAsserted(() -> store.accept("key", new byte[] {1}));
        }
    }
}
