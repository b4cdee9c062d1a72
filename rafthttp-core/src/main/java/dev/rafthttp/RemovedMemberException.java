package dev.rafthttp;

/**
 * A peer says that this member has been removed from the cluster. This member must stop. The peer says so by 410 on a
 * stream, or by 403 with {@code cannot process message from removed member} on a post. The response must name this
 * member's cluster in {@code X-Etcd-Cluster-ID}; otherwise it comes from a proxy or a web server, and does not count.
 */
public final class RemovedMemberException extends RaftTransportException {
    private final transient MemberId reportedBy;

    /** @param reportedBy the member that says so */
    public RemovedMemberException(MemberId reportedBy, String message) {
        super(message);
        this.reportedBy = reportedBy;
    }

    /** The peer that says so. */
    public MemberId reportedBy() {
        return reportedBy;
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
