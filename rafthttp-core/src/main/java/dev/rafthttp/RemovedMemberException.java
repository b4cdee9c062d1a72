package dev.rafthttp;

/**
 * Indicates that the local member was removed from the cluster and must stop.
 *
 * <p>A peer reports the removal by rejecting a stream with status 410, or a post with status 403 and the text {@code
 * cannot process message from removed member}. The response is trusted only if its {@code X-Etcd-Cluster-ID} header
 * matches, which rules out proxies and unrelated servers.
 */
public final class RemovedMemberException extends RaftTransportException {
    private final transient MemberId reportedBy;

    /** Creates an exception for a removal reported by the given peer. */
    public RemovedMemberException(MemberId reportedBy, String message) {
        super(message);
        this.reportedBy = reportedBy;
    }

    /** Returns the peer that reported the removal, or the local member if the report came through its sidecar. */
    public MemberId reportedBy() {
        return reportedBy;
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
