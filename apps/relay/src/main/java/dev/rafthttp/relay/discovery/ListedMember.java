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
 */
public record ListedMember(MemberId id, Optional<String> name, List<URI> peerUrls, boolean learner) {
    public ListedMember {
        peerUrls = List.copyOf(peerUrls);
    }

    /** Whether an option of the relay means this member, by its name or its ID. */
    public boolean isCalled(String given) {
        return name.equals(Optional.of(given)) || id.toString().equals(given);
    }
}
