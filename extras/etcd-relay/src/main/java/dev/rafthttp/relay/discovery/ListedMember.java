package dev.rafthttp.relay.discovery;

import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/**
 * An entry in a {@link MemberList}.
 *
 * @param name the member name; empty if the member has never started, or if the name cannot be used in a command-line
 *     option
 * @param peerUrls the advertised http and https peer URLs
 */
public record ListedMember(MemberId id, Optional<String> name, List<URI> peerUrls, boolean learner) {
    public ListedMember {
        peerUrls = List.copyOf(peerUrls);
    }

    /** Returns whether the argument is this member's name or ID. */
    public boolean hasNameOrId(String nameOrId) {
        return name.equals(Optional.of(nameOrId)) || id.toString().equals(nameOrId);
    }
}
