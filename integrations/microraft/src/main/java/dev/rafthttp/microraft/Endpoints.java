package dev.rafthttp.microraft;

import dev.rafthttp.microraft.proto.MemberUrls;
import io.microraft.RaftEndpoint;
import java.io.IOException;
import java.net.URI;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Resolves member IDs to endpoints, using the member URLs that are included in a log entry or snapshot. Immutable. */
final class Endpoints {
    private final Map<Long, RaftEndpoint> withUrls = new HashMap<>();

    Endpoints(List<MemberUrls> members) throws IOException {
        for (MemberUrls member : members) {
            try {
                withUrls.put(
                        member.getMember(),
                        MemberEndpoint.of(
                                member.getMember(), member.getUrlsList().toArray(String[]::new)));
            } catch (IllegalArgumentException e) {
                throw new IOException(
                        "invalid URL for member " + Long.toHexString(member.getMember()) + ": " + e.getMessage(), e);
            }
        }
    }

    /** Returns the URLs of each distinct endpoint, skipping endpoints without URLs. */
    static List<MemberUrls> urlsOf(Collection<RaftEndpoint> endpoints) {
        return endpoints.stream()
                .map(MemberEndpoint.class::cast)
                .filter(member -> !member.urls().isEmpty())
                .distinct()
                .map(member -> MemberUrls.newBuilder()
                        .setMember(member.id().value())
                        .addAllUrls(member.urls().stream().map(URI::toString).toList())
                        .build())
                .toList();
    }

    RaftEndpoint get(long id) {
        return Objects.requireNonNullElseGet(withUrls.get(id), () -> MemberEndpoint.of(id));
    }

    List<RaftEndpoint> get(List<Long> ids) {
        return ids.stream().map(id -> get(id.longValue())).toList();
    }
}
