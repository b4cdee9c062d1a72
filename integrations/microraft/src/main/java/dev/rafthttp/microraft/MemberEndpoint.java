package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.net.PeerUrls;
import io.microraft.RaftEndpoint;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A MicroRaft endpoint for a member. Equality is based on the ID alone, because messages contain only the sender's ID.
 *
 * @param urls the member's peer URLs, of the form {@code http://host:port} or {@code https://host:port}, which are
 *     replicated with the group membership. Empty if peers are configured elsewhere, such as in a sidecar
 */
public record MemberEndpoint(MemberId id, List<URI> urls) implements RaftEndpoint {

    /**
     * Validates the URLs, so that invalid ones never enter the log.
     *
     * @throws IllegalArgumentException if a URL is invalid
     */
    public MemberEndpoint {
        urls = urls.isEmpty() ? List.of() : PeerUrls.check(urls);
    }

    /** Creates an endpoint without URLs. */
    public MemberEndpoint(MemberId id) {
        this(id, List.of());
    }

    /** Returns an endpoint with the given ID and URLs. */
    public static MemberEndpoint of(long id, String... urls) {
        return new MemberEndpoint(
                new MemberId(id),
                urls.length == 0 ? List.of() : Stream.of(urls).map(URI::create).toList());
    }

    /** Converts wire IDs to endpoints, preserving their order. */
    public static List<RaftEndpoint> of(Iterable<Long> ids) {
        List<RaftEndpoint> endpoints = new ArrayList<>();
        ids.forEach(id -> endpoints.add(of(id)));
        return endpoints;
    }

    /**
     * Returns an endpoint's wire ID.
     *
     * @throws IllegalArgumentException if the endpoint is not a {@link MemberEndpoint}
     */
    public static long idOf(RaftEndpoint endpoint) {
        if (endpoint instanceof MemberEndpoint member) {
            return member.id.value();
        }
        throw new IllegalArgumentException("endpoint " + endpoint + " is not a MemberEndpoint: " + endpoint.getClass());
    }

    /** Converts endpoints to wire IDs with {@link #idOf}, preserving their order. */
    public static List<Long> idsOf(Collection<RaftEndpoint> endpoints) {
        return endpoints.stream().map(MemberEndpoint::idOf).toList();
    }

    /** Returns the {@link MemberId}. */
    @Override
    public Object getId() {
        return id;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MemberEndpoint endpoint && id.equals(endpoint.id);
    }

    @Override
    public int hashCode() {
        return id.hashCode();
    }

    @Override
    public String toString() {
        return id.toString();
    }
}
