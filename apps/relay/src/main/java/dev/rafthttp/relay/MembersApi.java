package dev.rafthttp.relay;

import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.MemberResource;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code /v1/members}, which lists, adds, updates and removes the routed members. */
final class MembersApi extends MemberResource {
    static final String PATH = "/v1/members";

    private final Topology topology;
    private final Membership membership;
    private final Function<MemberId, Optional<String>> listedNames;

    /** @param listedNames returns a member's name if the cluster lists the member */
    MembersApi(Topology topology, Membership membership, Function<MemberId, Optional<String>> listedNames) {
        super(PATH, "member");
        this.topology = topology;
        this.membership = membership;
        this.listedNames = listedNames;
    }

    @Override
    protected void handleList(Request request, Response response, Callback callback) {
        Json.get(request, response, callback, Map.of("members", membership.documents()));
    }

    @Override
    protected String form(MemberId id) {
        return "a JSON object with name, frontend and " + topology.nextHopName(id);
    }

    @Override
    protected Optional<MemberDocument> find(MemberId id) {
        return membership.find(id).map(member -> MemberDocument.of(member, topology));
    }

    @Override
    protected Object put(MemberId id, JsonObject body) {
        Optional<MemberDocument> known =
                listedNames.apply(id).map(name -> find(id).orElseGet(() -> MemberDocument.unrouted(id, name)));
        RelayMember member = MemberDocument.parse(id, body, topology, known);
        membership.put(member);
        return MemberDocument.of(member, topology);
    }

    @Override
    protected void remove(MemberId id) {
        if (topology.isLocal(id)) {
            throw new IllegalArgumentException(
                    "cannot remove member " + id + ": it is the local member; stop the relay instead");
        }
        membership.remove(id);
    }
}
