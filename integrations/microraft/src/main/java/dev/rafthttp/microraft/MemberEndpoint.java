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
 * A member as an endpoint of MicroRaft. Endpoints with the same ID are equal, because a message names only the ID of its sender.
 *
 * @param urls where peers reach the member, each of the form {@code http://host:port} or {@code https://host:port}. They are
 *     replicated with the group's members. Empty if the peers are set in another way, as in a sidecar
 */
public record MemberEndpoint(MemberId id, List<URI> urls) implements RaftEndpoint {

    /**
     * Checks the URLs, so that none that is invalid gets into the log.
     *
     * @throws IllegalArgumentException if a URL has another form
     */
    public MemberEndpoint {
        urls = urls.isEmpty() ? List.of() : PeerUrls.check(urls);
    }

    /** An endpoint without URLs. */
    public MemberEndpoint(MemberId id) {
        this(id, List.of());
    }

    /** The endpoint with an ID, and any number of URLs. */
    public static MemberEndpoint of(long id, String... urls) {
        return new MemberEndpoint(
                new MemberId(id),
                urls.length == 0 ? List.of() : Stream.of(urls).map(URI::create).toList());
    }

    /** Endpoints with IDs from the wire, in their order. */
    public static List<RaftEndpoint> of(Iterable<Long> ids) {
        List<RaftEndpoint> endpoints = new ArrayList<>();
        ids.forEach(id -> endpoints.add(of(id)));
        return endpoints;
    }

    /**
     * An endpoint's ID for the wire.
     *
     * @throws IllegalArgumentException if it is not a {@link MemberEndpoint}
     */
    public static long idOf(RaftEndpoint endpoint) {
        if (endpoint instanceof MemberEndpoint member) {
            return member.id.value();
        }
        throw new IllegalArgumentException("endpoint " + endpoint + " is a " + endpoint.getClass() + ", not a member");
    }

    /** The IDs of endpoints for the wire, in their order. Throws what {@link #idOf} throws. */
    public static List<Long> idsOf(Collection<RaftEndpoint> endpoints) {
        return endpoints.stream().map(MemberEndpoint::idOf).toList();
    }

    /** The {@link MemberId}. */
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
