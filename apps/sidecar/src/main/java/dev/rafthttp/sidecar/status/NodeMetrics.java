package dev.rafthttp.sidecar.status;

import dev.rafthttp.admin.config.PeerEncoding;
import dev.rafthttp.admin.metrics.Collectors;
import dev.rafthttp.sidecar.messages.NodeInbox;
import dev.rafthttp.sidecar.messages.NodeLink;
import dev.rafthttp.sidecar.messages.Outgoing;
import io.prometheus.metrics.model.registry.Collector;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** What a sidecar tells Prometheus of its node, and of connections to its peer port. */
public final class NodeMetrics {
    private NodeMetrics() {}

    /**
     * Makes the metrics of a sidecar.
     *
     * @param refusedConnections by reason; asked each time
     * @param refusedPeerRequests by status; asked each time
     */
    public static List<Collector> of(
            NodeInbox inbox,
            NodeLink link,
            Outgoing outgoing,
            PeerEncoding encoding,
            Supplier<? extends Map<String, Long>> refusedConnections,
            Supplier<? extends Map<Integer, Long>> refusedPeerRequests) {
        return List.of(
                Collectors.gauge(
                        "rafthttp_node_attached",
                        "1 while a node is attached, otherwise 0",
                        () -> link.isAttached() ? 1 : 0),
                Collectors.gauge(
                        "rafthttp_node_waiting_messages",
                        "Received messages that wait for the node",
                        () -> inbox.status().messages()),
                Collectors.gauge(
                        "rafthttp_node_waiting_bytes",
                        "The encoded size of these messages",
                        () -> inbox.status().bytes()),
                Collectors.gauge(
                        "rafthttp_node_backpressured_messages",
                        "Messages under backpressure, whose streams and posts are not read meanwhile",
                        () -> inbox.status().backpressured()),
                Collectors.counter(
                        "rafthttp_node_taken_messages_total",
                        "Messages that were handed over to the node",
                        () -> inbox.status().taken()),
                Collectors.counter(
                        "rafthttp_node_in_doubt_messages_total",
                        "Messages that were being written when the connection of the reader was lost",
                        () -> inbox.status().inDoubt()),
                Collectors.counter(
                        "rafthttp_node_rejected_messages_total",
                        "Messages dropped because their post to the node failed",
                        () -> inbox.status().rejected()),
                Collectors.counter(
                        "rafthttp_node_dropped_messages_total",
                        "Messages of the node that were not sent, because they break a rule or are to no peer",
                        counter -> outgoing.unsent()
                                .counts()
                                .forEach((reason, messages) -> counter.add(messages, reason.label())),
                        "reason"),
                Collectors.refusedConnections(refusedConnections),
                Collectors.refusedPeerRequests(refusedPeerRequests),
                Collectors.nativeBytes(encoding));
    }
}
