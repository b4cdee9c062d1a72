package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.admin.fixture.EventReader;
import dev.rafthttp.testkit.Jvm;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Kills a Go leader and then its sidecar, and reads what an operator would read at the sidecars. */
@Tag("nodes")
class OutageDiagnosisIT {
    private static final String ALL_EVENTS = "0000000000000000-0-0";

    private final List<RaftMember> members = new ArrayList<>();
    private final HttpClient http = HttpClient.newHttpClient();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AfterEach
    void close() {
        members.forEach(RaftMember::close);
    }

    private void awaitStatusEndingWith(RaftMember member, String regex) {
        await().atMost(RaftMember.TIMEOUT).untilAsserted(() -> {
            String status = Jvm.rafthttp(List.of("status", member.sidecarUrl().toString()))
                    .run()
                    .stdout();
            assertThat(status).containsPattern(regex + "\\n\\z");
            System.out.println(status);
        });
    }

    private void awaitLog(RaftMember member, String regex) {
        Path log = directory.resolve(member.id()).resolve("sidecar.log");
        await().atMost(RaftMember.TIMEOUT)
                .untilAsserted(() -> assertThat(Files.readString(log)).containsPattern(regex));
    }

    @Test
    void shouldSayWhatFailedAndWhoTookOver() throws Exception {
        StoreCluster.start(ExampleStore.ETCD_RAFT.build(directory), directory, members);
        members.forEach(member -> member.requestUntilOk("PUT", "/kv/key", "value"));
        String id = await().atMost(RaftMember.TIMEOUT).until(members.get(0)::leader, leader -> !leader.equals("0"));
        RaftMember leader = members.get(Integer.parseInt(id) - 1);
        RaftMember other = members.get(Integer.parseInt(id) % 3);
        String outage = id + " has been unreachable from " + other.id() + " for .*: ";
        String takeover = "; \\d took over after [\\d.]+ m?s";

        leader.killNode();

        awaitStatusEndingWith(other, outage + "its node is down while its sidecar is running" + takeover);
        awaitLog(other, "peer " + id + "\\b.*: its node is down while its sidecar is running");
        awaitLog(other, "member \\d took over from member " + id + " after [\\d.]+ m?s, and leads term");
        try (EventReader events = EventReader.open(http, leader.sidecarUrl(), ALL_EVENTS)) {
            events.await("node-detached");
        }

        leader.killSidecar();

        awaitStatusEndingWith(other, outage + "its node was down .*; now its sidecar is down" + takeover);
        awaitLog(other, "peer " + id + " is still unreachable: its sidecar is down");
        try (EventReader events = EventReader.open(http, other.sidecarUrl(), ALL_EVENTS)) {
            events.await("election", "\"previousLeader\":\"" + id + "\"");
            events.await("outage", "now its sidecar is down", "took over");
        }
        System.out.println(Files.readString(directory.resolve(other.id()).resolve("sidecar.log")));
    }
}
