package dev.rafthttp.admin.nemesis;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.JsonBody;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.internal.http.ConnectionWatch;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code POST /v1/nemesis}, which responds when the run has ended. Disconnecting cancels it. Thread-safe. */
public final class NemesisApi {
    public static final String PATH = "/v1/nemesis";

    private final Optional<Nemesis> nemesis;
    private final Supplier<Map<MemberId, String>> names;
    private final Set<Thread> runs = ConcurrentHashMap.newKeySet();

    /** @param nemesis empty if this process cannot run one */
    public NemesisApi(Optional<Nemesis> nemesis, Supplier<Map<MemberId, String>> names) {
        this.nemesis = nemesis;
        this.names = names;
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
        } catch (InterruptedException e) {
            Json.error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, "the run was canceled");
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
