package dev.rafthttp.nemesis.run;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.JsonBody;
import dev.rafthttp.admin.json.JsonFields;
import dev.rafthttp.safety.HistoryChecker;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Serves {@code POST /v1/nemesis}, which starts a {@link RemoteRun}, and the requests that say what a test expects and
 * what its nodes have applied. Thread-safe.
 */
public final class NemesisApi {
    public static final String PATH = "/v1/nemesis";
    public static final String STOPS_PATH = PATH + "/expected-stops";
    public static final String IGNORED_PATH = PATH + "/ignored-properties";
    public static final String RESUME_PATH = PATH + "/resume";
    public static final String APPLIED_PATH = PATH + "/applied";

    public static final Set<String> PATHS = Set.of(PATH, STOPS_PATH, IGNORED_PATH, RESUME_PATH, APPLIED_PATH);

    private final Nemesis nemesis;
    private final Set<RemoteRun> runs = ConcurrentHashMap.newKeySet();

    public NemesisApi(Nemesis nemesis) {
        this.nemesis = nemesis;
    }

    /**
     * Handles a request for one of the paths of the nemesis.
     *
     * @param members resolves member names and IDs, or throws {@link IllegalArgumentException}
     */
    public void handle(
            Map<MemberId, String> names,
            Function<String, MemberId> members,
            Request request,
            Response response,
            Callback callback) {
        if (!Json.isAllowed(request, response, callback, "POST")) {
            return;
        }
        switch (Request.getPathInContext(request)) {
            case STOPS_PATH ->
                accept(request, response, callback, "member", body -> member(body, members), nemesis::expectStop);
            case IGNORED_PATH -> accept(request, response, callback, "property", NemesisApi::property, nemesis::ignore);
            case RESUME_PATH -> resume(request, response, callback);
            case APPLIED_PATH -> checkApplied(members, request, response, callback);
            default -> start(names, request, response, callback);
        }
    }

    /** Passes the only field of the request body to an action, and responds with that body. */
    private static <T> void accept(
            Request request,
            Response response,
            Callback callback,
            String field,
            Function<JsonFields, Optional<T>> reader,
            Consumer<T> action) {
        JsonBody.read(request, response, callback, "a JSON object with the field \"" + field + "\"", body -> {
            JsonFields fields = new JsonFields(body).only(field);
            Optional<T> value = reader.apply(fields);
            fields.validate();
            action.accept(value.orElseThrow());
            Json.respond(response, callback, HttpStatus.OK_200, body);
        });
    }

    private static Optional<MemberId> member(JsonFields fields, Function<String, MemberId> members) {
        return fields.member("member", "the name of a member", members);
    }

    private static Optional<String> property(JsonFields fields) {
        return fields.required("property", "the name of a property", Nemesis::validProperty);
    }

    private void start(Map<MemberId, String> names, Request request, Response response, Callback callback) {
        JsonBody.read(request, response, callback, "a JSON object such as {\"seed\": 1}", body -> {
            JsonFields fields = new JsonFields(body);
            boolean restarts = isTrue(fields, "restarts");
            fields.validate();
            NemesisOptions options = NemesisOptions.parse(body, nemesis.availableSteps(restarts));
            RemoteRun run = new RemoteRun(nemesis, options, names, restarts, runs::remove);
            runs.add(run);
            run.start(request, response, callback);
        });
    }

    private static boolean isTrue(JsonFields fields, String name) {
        return fields.optional(
                        name, "true or false", JsonFields.checked(text -> text, Set.of("true", "false")::contains))
                .filter("true"::equals)
                .isPresent();
    }

    private void resume(Request request, Response response, Callback callback) {
        JsonBody.read(request, response, callback, "a JSON object with the optional field \"error\"", body -> {
            JsonFields fields = new JsonFields(body).only("error");
            Optional<String> error = fields.optional("error", "a string", text -> text);
            fields.validate();
            for (RemoteRun run : runs) {
                if (run.resume(error, request, response, callback)) {
                    return;
                }
            }
            Json.error(
                    response,
                    callback,
                    HttpStatus.CONFLICT_409,
                    "no run of the nemesis is waiting for a command's result");
        });
    }

    private void checkApplied(
            Function<String, MemberId> members, Request request, Response response, Callback callback) {
        JsonBody.read(request, response, callback, "a JSON object with the field \"applied\"", body -> {
            JsonFields fields = new JsonFields(body).only("applied", "lost");
            if (isTrue(fields, "lost")) {
                nemesis.lostApplied();
            }
            fields.field("applied", "a list of objects", JsonElement::isJsonArray).stream()
                    .flatMap(list -> list.getAsJsonArray().asList().stream())
                    .flatMap(report -> fields.nested("applied[]", report).stream())
                    .forEach(report -> checkApplied(members, report));
            fields.validate();
            Json.respond(response, callback, HttpStatus.OK_200, new JsonObject());
        });
    }

    /** An invalid report fails the request, but does not keep the others from being checked. */
    private void checkApplied(Function<String, MemberId> members, JsonFields report) {
        report.only("member", "index", "digest");
        Optional<MemberId> member = member(report, members);
        Optional<Long> index = report.required("index", "an unsigned 64-bit integer", Long::parseUnsignedLong);
        Optional<String> digest = report.required("digest", "a string", HistoryChecker::validDigest);
        if (member.isPresent() && index.isPresent() && digest.isPresent()) {
            nemesis.applied(member.get(), index.get(), digest.get());
        } else {
            nemesis.lostApplied();
        }
    }

    /** Cancels the run in progress, if any. */
    public void close() {
        runs.forEach(RemoteRun::cancel);
    }
}
