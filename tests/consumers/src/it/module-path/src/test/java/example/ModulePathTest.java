package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.sidecarclient.SidecarClient;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ModulePathTest {
    @Test
    void shouldExchangeMessages() throws Exception {
        TwoMembers.exchangeMessages();
    }

    @Test
    void shouldServeDashboardWithoutZstd() throws Exception {
        OneDashboard.showMessage();

        assertThrows(ClassNotFoundException.class, () -> Class.forName("com.github.luben.zstd.Zstd"));
    }

    @Test
    void shouldLoadSidecarClientWithSessionProtocol() {
        try (SidecarClient client = SidecarClient.builder(
                        URI.create("http://127.0.0.1:1"), new MemberId(1), new ClusterId(1))
                .build(envelope -> RaftCallback.ACCEPTED)) {
            assertFalse(client.setMembers(List.of(), List.of(new MemberId(2))).isDone());
        }
    }

    @Test
    void shouldOpenStore(@TempDir Path directory) throws Exception {
        try (MemberStore store = MemberStore.create(directory, new ClusterId(1), new MemberId(1))) {
            assertEquals(Set.of(), store.groups());
        }
    }

    @Test
    void shouldRunWithoutAccessToJettyInternals() {
        Module jetty = ModuleLayer.boot().findModule("org.eclipse.jetty.server").orElseThrow();
        Module server = ModuleLayer.boot().findModule("dev.rafthttp.server").orElseThrow();

        assertFalse(jetty.isExported("org.eclipse.jetty.server.internal", server));
    }

    @Test
    void shouldNotExportInternalPackages() {
        Module core = RaftTransport.class.getModule();

        assertEquals("dev.rafthttp.core", core.getName());
        assertFalse(core.isExported("dev.rafthttp.internal.peer", getClass().getModule()));
    }
}
