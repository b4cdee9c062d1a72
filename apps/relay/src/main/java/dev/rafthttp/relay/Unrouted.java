package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;

/**
 * A member of the cluster whose messages cannot pass this relay until somebody acts.
 *
 * @param peerUrls where the cluster looks for it
 * @param reason for people
 * @param fix the command that helps. What the relay cannot know is in capitals
 */
record Unrouted(MemberId id, String name, List<URI> peerUrls, String reason, String fix) {}
