package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;

/**
 * A member of the cluster whose messages cannot pass this relay until somebody acts.
 *
 * @param peerUrls where the cluster looks for it
 * @param reason the cause, for the operator
 */
record Unrouted(MemberId id, String name, List<URI> peerUrls, String reason) {}
