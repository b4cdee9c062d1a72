package dev.rafthttp.admin.dashboard;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.events.EventsApi;
import dev.rafthttp.admin.http.ApiServer;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.json.PeerDocument;
import dev.rafthttp.admin.metrics.History;
import dev.rafthttp.admin.metrics.HistoryApi;
import dev.rafthttp.admin.metrics.MetricsApi;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.raft.RaftStatus;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.Direction;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.StreamType;
import dev.rafthttp.spi.TransportListener;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Shows transports of this process on the dashboard that a sidecar and a relay have, as {@code rafthttp demo} does with its
 * members. Any thread.
 */
public final class ClusterDashboard implements AutoCloseable {
    private static final Set<String> SHOWN = Set.of("rafthttp_sent_messages", "rafthttp_queued_messages");

    private final URI url;
    private final ClusterId cluster;
    private final EventLog log = new EventLog();
    private final EventLog.Buffer lanes = log.keepingAll();
    private final EventsApi events = new EventsApi(log);
    private final PrometheusMetrics counts = new PrometheusMetrics();
    private final RaftObserver raft = new RaftObserver(Optional.empty());
    private final MetricsApi metrics = new MetricsApi(counts, raft, List.of());
    private final History history = metrics.history(SHOWN);
    private final Tap tap = new Tap();
    private final Map<MemberId, RaftTransport> transports = new ConcurrentSkipListMap<>();
    private final ApiServer server;

    /** What {@code GET /v1/status} returns. */
    private record Document(
            ClusterId cluster, String form, String run, RaftStatus raft, List<OneTransport> transports) {}

    private record OneTransport(MemberId member, List<PeerDocument> peers) {}

    private record LaneEvent(MemberId from, MemberId to, String lane) {}

    /** @param url on loopback */
    public ClusterDashboard(URI url, ClusterId cluster) {
        this.url = url;
        this.cluster = cluster;
        server = new ApiServer(url, Optional.empty(), Optional.empty(), new HistoryApi(history, new Api()));
    }

    public void start() {
        history.start();
        server.start();
    }

    public URI url() {
        return url;
    }

    /** The listeners that a member's transport needs, so that the dashboard can show it. */
    public List<TransportListener> listeners(MemberId member) {
        TransportListener told = peer -> new Lanes(member, peer);
        return List.of(counts.of(member), raft.linksOf(member), told);
    }

    /** Shows a member from now on. A later transport of the same member replaces the earlier one. */
    public void show(MemberId member, RaftTransport transport) {
        transports.put(member, transport);
    }

    /** A member sends a message. */
    public void sent(Message message) {
        raft.saw(0, message.getFrom(), message.getTo(), message);
        tap.saw(message);
    }

    @Override
    public void close() {
        events.close();
        tap.close();
        history.close();
        server.close();
    }

    private Document status() {
        return new Document(
                cluster,
                "process",
                log.run(),
                raft.status(),
                transports.entrySet().stream()
                        .map(each -> new OneTransport(
                                each.getKey(),
                                each.getValue().status().peers().stream()
                                        .map(peer -> PeerDocument.of(peer, Optional.empty()))
                                        .toList()))
                        .toList());
    }

    @Override
    public String toString() {
        return "dashboard of the members " + transports.keySet() + " at " + url;
    }

    /** Reports the lanes from one member to another. */
    private final class Lanes implements PeerListener {
        private final MemberId from;
        private final MemberId to;

        Lanes(MemberId from, MemberId to) {
            this.from = from;
            this.to = to;
        }

        @Override
        public void streamOpened(StreamType type, Direction direction) {
            add("lane-attached", type, direction);
        }

        @Override
        public void streamClosed(StreamType type, Direction direction, Throwable cause) {
            add("lane-detached", type, direction);
        }

        private void add(String event, StreamType type, Direction direction) {
            if (direction == Direction.OUTBOUND) {
                lanes.add(event, new LaneEvent(from, to, type.label()));
            }
        }
    }

    /** What the dashboard asks for. */
    private final class Api extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) throws Exception {
            switch (Request.getPathInContext(request)) {
                case "/v1/status" -> Json.get(request, response, callback, status());
                case EventsApi.PATH -> events.handle(request, response, callback);
                case Tap.PATH -> tap.handle(request, response, callback);
                case MetricsApi.PATH -> metrics.handle(request, response, callback);
                default -> {
                    return false;
                }
            }
            return true;
        }
    }
}
