package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.Checksums;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.PeerEncoding;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.testkit.LogLines;
import java.io.BufferedReader;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests {@code /v1/peers} over loopback HTTP. */
class PeersIT extends SidecarFixture {
    private final URI peers = nodeA.resolve("/v1/peers");

    private HttpResponse<String> put(URI at, String body) throws Exception {
        return request("PUT", at, "application/json", body.getBytes(StandardCharsets.UTF_8));
    }

    private int delete(URI at) throws Exception {
        return request("DELETE", at, "application/json", new byte[0]).statusCode();
    }

    private URI one(String id) {
        return peers.resolve("/v1/peers/" + id);
    }

    private static String peer(URI url) {
        return "{\"urls\":[\"" + url + "\"]}";
    }

    private static List<String> ids(JsonArray array) {
        return array.asList().stream()
                .map(each -> each.isJsonObject() ? each.getAsJsonObject().get("id") : each)
                .map(JsonElement::getAsString)
                .toList();
    }

    private void assertSet(JsonObject all, List<String> members, List<String> removed) {
        assertThat(ids(all.getAsJsonArray("peers"))).isEqualTo(members);
        assertThat(ids(all.getAsJsonArray("removed"))).isEqualTo(removed);
    }

    @Test
    void shouldRejectEtcdDialectWhenChecksumsAreOn() throws Exception {
        SidecarOptions defaults = Sidecars.options(
                Sidecars.A, peerA, Sidecars.B, peerB, nodeA, directory, Optional.empty(), Optional.empty());
        SidecarOptions strict = defaults.withTransport(
                defaults.transport().withEncoding(new PeerEncoding(Checksums.ON, Optional.empty())));
        String etcd = "{\"urls\":[\"" + peerB + "\"],\"dialect\":\"etcd\"}";
        String error = "--peer-checksums is on";
        Sidecar first = start(strict);

        for (HttpResponse<String> response :
                List.of(put(one("c"), etcd), put(peers, "{\"peers\":{\"c\":" + etcd + "},\"removed\":[]}"))) {
            assertThat(response.statusCode()).isEqualTo(409);
            assertThat(response.body()).contains(error);
        }
        first.close();

        Sidecar second = start(defaults);
        assertSet(json(get(peers)), List.of("b"), List.of());
        put(one("c"), etcd);
        second.close();
        assertThatThrownBy(() -> start(strict))
                .hasMessageContaining("peers.json")
                .hasMessageContaining(error);
    }

    @Test
    void shouldPersistRemovalOfUnknownMember() throws Exception {
        Sidecar first = a();

        assertThat(delete(one("4"))).isEqualTo(204);
        assertThat(delete(one("4"))).isEqualTo(204);

        assertSet(json(get(peers)), List.of("b"), List.of("4"));
        assertThat(post(Sidecars.frame(Sidecars.message(1).toBuilder().setTo(4).build()))
                        .body())
                .contains("\"dropped\": 1");
        first.close();
        a();
        assertSet(json(get(peers)), List.of("b"), List.of("4"));
    }

    @Test
    void shouldNotifyNonPeerMemberOfRemoval() throws Exception {
        a();
        delete(one("b"));
        put(peers, "{\"peers\":{},\"removed\":[]}");
        assertThat(delete(one("b"))).isEqualTo(204);

        b(Optional.empty());
        BufferedReader events = lines(nodeB.resolve("/v1/events"));

        assertThat(EventsIT.next(events, "member-removed")).contains("\"member\":\"b\"");
    }

    @Test
    void shouldRejectAddingRemovedMember() throws Exception {
        a();
        delete(one("b"));

        HttpResponse<String> response = put(one("b"), peer(peerB));

        assertThat(response.statusCode()).isEqualTo(409);
        assertThat(response.body()).contains("cannot add peer b: it has been removed", "use a new ID");
        assertSet(json(get(peers)), List.of(), List.of("b"));
    }

    @Test
    void shouldPreferPersistedPeerSetOverOptionsAfterRestart() throws Exception {
        Sidecar first = a();
        put(one("c"), peer(URI.create("http://127.0.0.1:9")));
        delete(one("d"));

        HttpResponse<String> response = put(
                peers,
                "{\"peers\":{\"e\":{\"urls\":[\"http://127.0.0.1:9\"],\"dialect\":\"etcd\"}},\"removed\":[\"f\",\"c\"]}");

        assertThat(response.statusCode()).isEqualTo(200);
        assertSet(json(response), List.of("e"), List.of("c", "f"));
        first.close();
        a();
        // Peer b is no longer listed, even though it is configured in the options.
        assertSet(json(get(peers)), List.of("e"), List.of("c", "f"));
    }

    @Test
    void shouldRejectPeerSetWithTooManyPeers() throws Exception {
        a();
        String many = IntStream.rangeClosed(1, ApiSettings.MAX_PEERS + 1)
                .mapToObj(id -> "\"" + Integer.toHexString(0x1000 + id) + "\":" + peer(peerB))
                .collect(Collectors.joining(","));

        HttpResponse<String> response = put(peers, "{\"peers\":{" + many + "},\"removed\":[]}");

        assertThat(response.statusCode()).isEqualTo(409);
        assertThat(response.body()).contains("too many peers: 257 (limit 256)");
        assertSet(json(get(peers)), List.of("b"), List.of());
    }

    @Test
    void shouldKeepConnectionsOfUnchangedPeers() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        String since = activeSince();

        HttpResponse<String> response = put(
                peers,
                "{\"peers\":{\"b\":" + peer(peerB) + ",\"c\":{\"urls\":[\"http://127.0.0.1:9\"]}},\"removed\":[]}");

        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(activeSince()).isEqualTo(since);
    }

    private String activeSince() throws Exception {
        return json(get(nodeA.resolve("/v1/status")))
                .getAsJsonArray("peers")
                .get(0)
                .getAsJsonObject()
                .get("activeSince")
                .getAsString();
    }

    /** @param expected the request body, followed by the expected error fragments */
    private static void assertRejected(HttpResponse<String> response, int status, String[] expected) {
        assertThat(response.statusCode()).as(expected[0]).isEqualTo(status);
        String error = json(response).get("error").getAsString();
        for (int part = 1; part < expected.length; part++) {
            assertThat(error).contains(expected[part]);
        }
    }

    @Test
    void shouldKeepPeersUnchangedWhenRequestIsInvalid() throws Exception {
        a();
        String c = "\"c\":{\"urls\":[\"http://127.0.0.1:9\"]}";

        for (String[] invalid : new String[][] {
            {"{}", "missing field peers", "missing field removed"},
            {"{\"peers\":[],\"removed\":{}}", "peers []", "removed {}"},
            {"{\"peers\":{" + c + "},\"removed\":[\"xyz\"]}", "xyz"},
            {"{\"peers\":{" + c + ",\"d\":{\"urls\":[]}},\"removed\":[]}", "peers.d.urls []"},
            {"{\"peers\":{" + c + "},\"removed\":[7]}", "removed"},
            {"{\"peers\":{" + c + "},\"removed\":[],\"more\":1}", "unknown field more (supported: peers, removed)"},
        }) {
            assertRejected(put(peers, invalid[0]), 400, invalid);
        }
        for (String[] conflict : new String[][] {
            {"{\"peers\":{" + c + "},\"removed\":[\"c\"]}", "member c", "both \"peers\" and \"removed\""},
        }) {
            assertRejected(put(peers, conflict[0]), 409, conflict);
        }
        assertThat(request("POST", peers, "application/json", new byte[0]).statusCode())
                .isEqualTo(405);

        assertSet(json(get(peers)), List.of("b"), List.of());
    }

    @Test
    void shouldIgnoreLocalMemberInPeerList() throws Exception {
        a();

        HttpResponse<String> response =
                put(peers, "{\"peers\":{\"a\":" + peer(peerA) + ",\"b\":" + peer(peerB) + "},\"removed\":[]}");

        assertSet(json(response), List.of("b"), List.of());
    }

    /** A leader that removes itself must still notify its followers that the change is committed. */
    @Test
    void shouldKeepSendingWhenLocalMemberIsListedAsRemoved() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();

        HttpResponse<String> response = put(peers, "{\"peers\":{\"b\":" + peer(peerB) + "},\"removed\":[\"a\"]}");
        post(frames(1, 1));

        assertSet(json(response), List.of("b"), List.of("a"));
        assertThat(next(read())).isEqualTo(Sidecars.message(1));
    }

    @Test
    void shouldKeepPeersUnchangedWhenPersistingFails() throws Exception {
        a();
        Files.createDirectories(directory.resolve("state-a/peers.json.new"));

        assertThat(delete(one("b"))).isEqualTo(500);
        assertThat(put(one("c"), peer(peerB)).statusCode()).isEqualTo(500);
        assertThat(put(peers, "{\"peers\":{},\"removed\":[\"d\"]}").statusCode())
                .isEqualTo(500);

        assertSet(json(get(peers)), List.of("b"), List.of());
    }

    @Test
    void shouldWarnAtStartupWhenConfiguredPeerIsRemoved() throws Exception {
        Sidecar first = a();
        delete(one("b"));
        first.close();

        try (LogLines log = LogLines.of(ChangesFile.class)) {
            a();
            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("member b", "peers.json", "restored from a backup");
        }
    }
}
