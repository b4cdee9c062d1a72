package dev.rafthttp.admin.extension;

import java.util.Optional;

/**
 * What a program adds to a sidecar or relay.
 *
 * @param interceptor empty if messages are not intercepted, in which case no chain is allocated for them
 */
public record Extension(Optional<Interceptor> interceptor, SessionListener sessions, Endpoints endpoints) {

    public static final Extension NONE =
            new Extension(Optional.empty(), new SessionListener() {}, (request, response, callback, members) -> false);
}
