package dev.rafthttp.relay.discovery;

import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/**
 * One entry of a {@link MemberList}.
 *
 * @param name empty until the member has started for the first time, or if options could not spell it
 * @param peerUrls its advertised peer URLs, without those that are not http or https
 * @param uplink where the relay beside it listens; only in the list of a relay that knows it
 */
public record ListedMember(
        MemberId id, Optional<String> name, List<URI> peerUrls, boolean learner, Optional<URI> uplink) {
    public ListedMember {
        peerUrls = List.copyOf(peerUrls);
    }

    /** Whether an option of the relay means this member, by its name or its ID. */
    public boolean isCalled(String given) {
        return name.equals(Optional.of(given)) || id.toString().equals(given);
    }
}
