package dev.rafthttp.relay.discovery;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.HttpUrl;
import java.net.URI;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The claim that the relay beside a member listens at a URL. Anybody can make it, so it is only a reason to ask there.
 *
 * @param name what the member will be called; its cluster learns that only after the member has joined
 */
public record Announcement(MemberId member, Optional<String> name, URI uplink) {
    /**
     * Reads the query of a request.
     *
     * @param parameter gives a value by its name; null if there is none
     * @throws IllegalArgumentException if the member or the uplink is missing or wrong
     */
    public static Announcement parse(Function<String, @Nullable String> parameter) {
        Function<String, String> value = name -> Objects.requireNonNullElse(parameter.apply(name), "");
        return new Announcement(
                MemberId.parse(value.apply("member")),
                MemberList.name(value.apply("name")),
                HttpUrl.parsePeer(value.apply("uplink")));
    }

    /** The parameters that {@link #parse} reads. */
    Map<String, String> parameters() {
        return Map.of("member", member.toString(), "name", name.orElse(""), "uplink", uplink.toString());
    }
}
