package dev.rafthttp.relay;

import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.events.EventsApi;
import dev.rafthttp.admin.faults.FaultsApi;
import dev.rafthttp.admin.http.Health;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.MemberResource;
import dev.rafthttp.admin.http.RejectionLog;
import dev.rafthttp.admin.http.SnapshotRateApi;
import dev.rafthttp.admin.metrics.MetricsApi;
import dev.rafthttp.admin.safety.SafetyWatch;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * The relay's HTTP API: {@code GET /v1/status}, {@code GET /v1/events}, {@code GET /v1/tap}, {@code /v1/safety},
 * {@code /v1/faults}, {@code /v1/snapshot-rate}, {@code GET /v1/members}, {@code PUT} and {@code DELETE /v1/members/HEX}, {@code GET /metrics},
 * {@code /version}, {@code /healthz} and {@code /readyz}.
 */
final class RelayApi extends Handler.Abstract {
    static final String MEMBERS = "/v1/members";

    private final Topology topology;
    private final Membership membership;
    private final Function<MemberId, Optional<String>> listedNames;
    private final RelayStatus status;
    private final EventsApi events;
    private final Tap tap;
    private final SafetyWatch safety;
    private final FaultsApi faults;
    private final Supplier<Optional<RaftTransport>> uplinks;
    private final MetricsApi metrics;
    private final Health health;
    private final Object version;
    private final MemberResource one = new One();

    private record Members(List<MemberDocument> members) {}

    /**
     * @param listedNames gives the name of a member that the cluster lists
     * @param uplinks gives the transport that sends snapshots over the uplinks, if there is one
     * @param version the response to {@code GET /version}
     */
    RelayApi(
            Topology topology,
            Membership membership,
            Function<MemberId, Optional<String>> listedNames,
            RelayStatus status,
            EventsApi events,
            Tap tap,
            SafetyWatch safety,
            FaultsApi faults,
            Supplier<Optional<RaftTransport>> uplinks,
            MetricsApi metrics,
            Health health,
            Object version) {
        this.topology = topology;
        this.membership = membership;
        this.listedNames = listedNames;
        this.status = status;
        this.events = events;
        this.tap = tap;
        this.safety = safety;
        this.faults = faults;
        this.uplinks = uplinks;
        this.metrics = metrics;
        this.health = health;
        this.version = version;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String path = Request.getPathInContext(request);
        if (path.startsWith(MEMBERS + "/")) {
            one.handle(path.substring(MEMBERS.length() + 1), request, response, callback);
            return true;
        }
        switch (path) {
            case "/v1/status" -> Json.get(request, response, callback, status.whole(RejectionLog.counts(request)));
            case EventsApi.PATH -> events.handle(request, response, callback);
            case Tap.PATH -> tap.handle(request, response, callback);
            case FaultsApi.PATH -> faults.handle(request, response, callback);
            case SnapshotRateApi.PATH -> {
                Optional<SnapshotRateApi> rate =
                        uplinks.get().map(sender -> new SnapshotRateApi(sender::snapshotRate, sender::setSnapshotRate));
                rate.ifPresent(api -> api.handle(request, response, callback));
                return rate.isPresent();
            }
            case SafetyWatch.PATH -> safety.handle(request, response, callback);
            case MetricsApi.PATH -> metrics.handle(request, response, callback);
            case Protocol.VERSION_PATH -> Json.get(request, response, callback, version);
            case MEMBERS -> Json.get(request, response, callback, members());
            case Health.PATH -> health.handle(request, response, callback);
            // The API opens after all frontends, so nothing can be missing.
            case "/readyz" -> health.handleReady(request, response, callback, Optional.empty());
            default -> {
                return false;
            }
        }
        return true;
    }

    private Members members() {
        return new Members(membership.all().stream()
                .map(member -> MemberDocument.of(member, topology))
                .toList());
    }

    /** One of {@link #MEMBERS}. */
    private final class One extends MemberResource {
        One() {
            super(MEMBERS, "member");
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
                        "member " + id + " is the one this relay stands beside: stop the relay instead");
            }
            membership.remove(id);
        }
    }
}
