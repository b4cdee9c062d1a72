package dev.rafthttp.admin.nemesis;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.JsonBody;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.admin.json.JsonFields;
import dev.rafthttp.internal.http.ConnectionWatch;
import dev.rafthttp.safety.SafetyProperty;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Serves {@code POST /v1/nemesis}, which responds when the run has ended, and the requests that say what a test
 * expects. Disconnecting cancels a run. Thread-safe.
 */
public final class NemesisApi {
    public static final String PATH = "/v1/nemesis";
    public static final String STOPS_PATH = PATH + "/expected-stops";
    public static final String IGNORED_PATH = PATH + "/ignored-properties";

    private final Optional<Nemesis> nemesis;
    private final Supplier<Map<MemberId, String>> names;
    private final Function<String, MemberId> members;
    private final Set<Thread> runs = ConcurrentHashMap.newKeySet();

    /**
     * @param nemesis empty if this process cannot run one
     * @param members resolves member names and IDs, or throws {@link IllegalArgumentException}
     */
    public NemesisApi(
            Optional<Nemesis> nemesis, Supplier<Map<MemberId, String>> names, Function<String, MemberId> members) {
        this.nemesis = nemesis;
        this.names = names;
        this.members = members;
    }

    public void handle(Request request, Response response, Callback callback) {
        if (!Json.isAllowed(request, response, callback, "POST")) {
            return;
        }
        if (nemesis.isEmpty()) {
            String error = "the nemesis must see all members; use test-cluster, or one relay with "
                    + Experiment.ENABLE_FAULTS + " and " + Experiment.CHECK_SAFETY;
            Rejections.respond(request, response, callback, HttpStatus.FORBIDDEN_403, Json.errorOf(error));
            return;
        }
        switch (Request.getPathInContext(request)) {
            case STOPS_PATH -> accept(request, response, callback, "member", members, nemesis.get()::expectStop);
            case IGNORED_PATH ->
                accept(request, response, callback, "property", SafetyProperty::ofLabel, nemesis.get()::ignore);
            default -> start(request, response, callback);
        }
    }

    /** Passes the only field of the request body to an action, and responds with that body. */
    private static <T> void accept(
            Request request,
            Response response,
            Callback callback,
            String field,
            Function<String, T> parser,
            Consumer<T> action) {
        JsonBody.read(request, response, callback, "a JSON object with the field \"" + field + "\"", body -> {
            JsonFields fields = new JsonFields(body).only(field);
            Optional<T> value = fields.required(field, "the name of a " + field, parser);
            fields.validate();
            action.accept(value.orElseThrow());
            Json.respond(response, callback, HttpStatus.OK_200, body);
        });
    }

    private void start(Request request, Response response, Callback callback) {
        JsonBody.read(request, response, callback, "a JSON object such as {\"steps\": 10}", body -> {
            NemesisOptions options = NemesisOptions.parse(body);
            Thread thread = new Thread(() -> run(options, request, response, callback), "nemesis");
            thread.setDaemon(true);
            runs.add(thread);
            thread.start();
        });
    }

    private void run(NemesisOptions options, Request request, Response response, Callback callback) {
        ConnectionWatch watch = new ConnectionWatch(
                request.getConnectionMetaData().getConnection().getEndPoint(), Thread.currentThread()::interrupt);
        // The watch consumes inbound bytes, so the connection cannot be reused.
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        try {
            Verdict verdict;
            try {
                watch.start();
                verdict = nemesis.orElseThrow().run(options, names.get());
            } finally {
                watch.stop();
                runs.remove(Thread.currentThread());
            }
            Json.respond(response, callback, HttpStatus.OK_200, verdict);
        } catch (IllegalStateException e) {
            Json.error(response, callback, HttpStatus.CONFLICT_409, e.getMessage());
        } catch (RuntimeException | Error e) {
            callback.failed(e);
            throw e;
        }
    }

    /** Cancels the run in progress, if any. */
    public void close() {
        runs.forEach(Thread::interrupt);
    }
}
