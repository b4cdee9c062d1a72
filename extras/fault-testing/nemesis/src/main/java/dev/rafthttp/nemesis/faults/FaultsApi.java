package dev.rafthttp.nemesis.faults;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.JsonBody;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code GET}, {@code PUT} and {@code DELETE /v1/faults}. Thread-safe. */
public final class FaultsApi {

    public static final String PATH = "/v1/faults";

    private FaultsApi() {}

    /**
     * Handles a request for {@link #PATH}.
     *
     * @param members resolves member names and IDs, or throws {@link IllegalArgumentException}
     */
    public static void handle(
            FaultInjector injector,
            Function<String, MemberId> members,
            Request request,
            Response response,
            Callback callback) {
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD", "PUT", "DELETE")) {
            return;
        }
        if (HttpMethod.PUT.is(request.getMethod())) {
            JsonBody.read(request, response, callback, "a JSON object with the field \"rules\"", body -> {
                injector.set(FaultPlan.parse(body, members));
                Json.respond(response, callback, HttpStatus.OK_200, injector.document());
            });
        } else if (HttpMethod.DELETE.is(request.getMethod())) {
            injector.set(FaultPlan.NONE);
            response.setStatus(HttpStatus.NO_CONTENT_204);
            callback.succeeded();
        } else {
            Json.respond(response, callback, HttpStatus.OK_200, injector.document());
        }
    }
}
