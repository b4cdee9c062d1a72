package dev.rafthttp;

/**
 * A peer says that this member has been removed from the cluster. This member must stop. The peer says so by 410 on a
 * stream, or by 403 with {@code cannot process message from removed member} on a post. The response must name this
 * member's cluster in {@code X-Etcd-Cluster-ID}; otherwise it comes from a proxy or a web server, and does not count.
 */
public final class RemovedMemberException extends RaftTransportException {
    private final transient MemberId toldBy;

    /** @param toldBy the member that says so */
    public RemovedMemberException(MemberId toldBy, String message) {
        super(message);
        this.toldBy = toldBy;
    }

    /** The peer that says so. */
    public MemberId toldBy() {
        return toldBy;
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
