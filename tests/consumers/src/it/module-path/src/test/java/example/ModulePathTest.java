package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rafthttp.RaftTransport;
import org.junit.jupiter.api.Test;

class ModulePathTest {
    @Test
    void shouldExchangeMessages() throws Exception {
        TwoMembers.exchangeMessages();
    }

    @Test
    void shouldNotExportInternalPackages() {
        Module core = RaftTransport.class.getModule();

        assertEquals("dev.rafthttp.core", core.getName());
        assertFalse(core.isExported("dev.rafthttp.internal.peer", getClass().getModule()));
    }
}
