package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.Transports.NOWHERE;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.config;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.spi.PeerEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the peer manager does not hold its lock while it calls the listeners of a closing peer. */
class PeerManagerLockTest {
    private static final MemberId OTHER = MemberId.parse("c3");

    private final List<String> outcomes = new CopyOnWriteArrayList<>();
    private final PeerManagers managers = new PeerManagers();
    private final PeerManager manager = managers.create(config(), new Reports(), id -> event -> {
        if (event instanceof PeerEvent.Dropped) {
            outcomes.add(addOnAnotherThread());
        }
    });

    @AfterEach
    void close() {
        managers.close();
    }

    private String addOnAnotherThread() {
        try {
            return CompletableFuture.supplyAsync(() -> {
                        manager.addPeer(OTHER, List.of(NOWHERE));
                        return "added";
                    })
                    .get(1, TimeUnit.MINUTES);
        } catch (Exception e) {
            return e.toString();
        }
    }

    private enum Change {
        REMOVE_ONE(test -> test.manager.removePeer(REMOTE)),
        CLOSE(test -> test.managers.close());

        private final Consumer<PeerManagerLockTest> change;

        Change(Consumer<PeerManagerLockTest> change) {
            this.change = change;
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldNotHoldLockWhileClosingPeer(Change change) {
        manager.addPeer(REMOTE, List.of(NOWHERE));
        manager.send(heartbeat(1));

        change.change.accept(this);

        assertThat(outcomes).containsExactly("added");
    }
}
