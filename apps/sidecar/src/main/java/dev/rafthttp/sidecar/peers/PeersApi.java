package dev.rafthttp.sidecar.peers;

import com.google.gson.JsonObject;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.JsonBody;
import dev.rafthttp.admin.http.MemberResource;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code /v1/peers}, which lists and updates peers and removed members, individually or as a set. */
public final class PeersApi extends MemberResource {
    public static final String PATH = "/v1/peers";

    private final Peers peers;
    private final Dialect defaultDialect;

    private record PeerList(List<NodePeer> peers, List<MemberId> removed) {}

    /** @param defaultDialect the dialect for peers that specify none */
    public PeersApi(Peers peers, Dialect defaultDialect) {
        super(PATH, "peer");
        this.peers = peers;
        this.defaultDialect = defaultDialect;
    }

    @Override
    protected void handleList(Request request, Response response, Callback callback) {
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD", "PUT")) {
            return;
        }
        if (HttpMethod.PUT.is(request.getMethod())) {
            JsonBody.read(
                    request, response, callback, "a JSON object with the fields \"peers\" and \"removed\"", body -> {
                        setAll(body);
                        Json.respond(response, callback, HttpStatus.OK_200, all());
                    });
        } else {
            Json.respond(response, callback, HttpStatus.OK_200, all());
        }
    }

    private void setAll(JsonObject body) {
        PeerSet set = PeerSet.parse(body, defaultDialect);
        peers.set(set.peers(), set.removed());
    }

    private PeerList all() {
        return new PeerList(peers.all(), peers.allRemoved());
    }

    @Override
    protected String form(MemberId id) {
        return "a JSON object with the fields \"urls\" and \"dialect\"";
    }

    @Override
    protected Optional<NodePeer> find(MemberId id) {
        return peers.find(id);
    }

    @Override
    protected Object put(MemberId id, JsonObject body) {
        NodePeer peer = NodePeer.parse(id, body, defaultDialect);
        peers.put(peer);
        return peer;
    }

    @Override
    protected void remove(MemberId id) {
        peers.remove(id);
    }
}
