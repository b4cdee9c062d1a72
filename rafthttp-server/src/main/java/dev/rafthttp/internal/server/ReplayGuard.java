package dev.rafthttp.internal.server;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.node.LocalNode;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.receive.RequestHistory;
import dev.rafthttp.internal.peer.receive.RequestId;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

/**
 * Ensures that a request is delivered at most once, and only to the Raft node that it was sent to, even if a proxy
 * repeats or delays it. Thread-safe.
 */
final class ReplayGuard {
    private final MemberId local;
    private final LocalNode node;
    private final Senders senders;
    private final RequestHistory history;

    ReplayGuard(MemberId local, LocalNode node, PeerRegistry registry, Senders senders) {
        this.local = local;
        this.node = node;
        this.senders = senders;
        this.history = new RequestHistory(() -> registry.all().size());
    }

    /**
     * Binds a request to the Raft node that is attached now, and states this member's ID and that node's
     * incarnation in the response. Call once, when the request begins.
     */
    Attachment bind(HttpServletRequest request, HttpServletResponse response) {
        Attachment attachment = node.attachment();
        // WIRE: etcd receives only etcd's headers.
        if (request.getHeader(Protocol.INCARNATION) != null
                && senders.authenticate(request).isPresent()) {
            response.setHeader(Protocol.SERVER_FROM, local.toString());
            response.setHeader(Protocol.INCARNATION, attachment.incarnation().toString());
        }
        return attachment;
    }

    /** Rejects a request that is addressed to another incarnation, which may have accepted a copy of it. */
    void checkIncarnation(Attachment attachment, HttpServletRequest request) throws RejectedException {
        String addressee = request.getHeader(Protocol.TO_INCARNATION);
        if (addressee != null && !addressee.equals(attachment.incarnation().toString())) {
            throw outcomeUnknown("request was sent to a previous incarnation of this member");
        }
    }

    /** Records the sequence number of an authenticated request, and rejects the request if it is a repeat. */
    void checkNotRepeated(HttpServletRequest request) throws RejectedException {
        RequestId id = RequestId.of(request::getHeader);
        if (id != null
                && !senders.authenticate(request)
                        .map(sender -> history.add(sender, id))
                        .orElse(true)) {
            throw outcomeUnknown("duplicate request");
        }
    }

    private static RejectedException outcomeUnknown(String reason) {
        return RejectedException.explained(RejectionReason.OUTCOME_UNKNOWN, reason);
    }
}
