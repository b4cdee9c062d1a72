package dev.rafthttp.nemesis.run;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.internal.http.ConnectionWatch;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * A run that a test has started over HTTP. Thread-safe.
 *
 * <p>One request of the test is pending while the run proceeds. Its response is either the verdict, or a command to
 * kill or start nodes, after which the run waits for the test's next request. A helper thus needs no server and no
 * thread of its own. Closing the connection of a pending request cancels the run.
 */
final class RemoteRun implements NodeControl {
    private static final long POLL_MILLIS = 50;

    private final Nemesis nemesis;
    private final NemesisOptions options;
    private final Thread thread;

    private final BlockingQueue<Result> results = new LinkedBlockingQueue<>();

    @GuardedBy("this") private @Nullable Pending pending;

    @GuardedBy("this") private boolean awaitsResult;

    private record Pending(Response response, Callback callback, ConnectionWatch watch) {}

    private record Command(Action action, List<String> members) {}

    private record Result(Optional<String> error) {}

    /** The error of the test's function, in the words of its own language. */
    static final class CommandFailure extends Exception {
        CommandFailure(String error) {
            super(error);
        }
    }

    /** @param onEnd called when the run has ended */
    RemoteRun(
            Nemesis nemesis,
            NemesisOptions options,
            Map<MemberId, String> names,
            boolean restarts,
            Consumer<RemoteRun> onEnd) {
        this.nemesis = nemesis;
        this.options = options;
        thread = new Thread(() -> run(names, restarts, onEnd), "nemesis");
        thread.setDaemon(true);
    }

    synchronized void start(Request request, Response response, Callback callback) {
        thread.start();
        hold(request, response, callback);
    }

    /** Continues the run after a command. Returns false, without responding, if the run is not waiting for that. */
    synchronized boolean resume(Optional<String> error, Request request, Response response, Callback callback) {
        if (!awaitsResult) {
            return false;
        }
        awaitsResult = false;
        hold(request, response, callback);
        results.add(new Result(error));
        return true;
    }

    void cancel() {
        thread.interrupt();
    }

    @GuardedBy("this") private void hold(Request request, Response response, Callback callback) {
        ConnectionWatch watch = new ConnectionWatch(
                request.getConnectionMetaData().getConnection().getEndPoint(), this::cancel);
        // The watch consumes inbound bytes, so the connection cannot be reused.
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        pending = new Pending(response, callback, watch);
        watch.start();
    }

    /** Returns the request to respond to. There is none if the run was canceled during a command. */
    private synchronized Optional<Pending> takePending(boolean isCommand) {
        Optional<Pending> taken = Optional.ofNullable(pending);
        taken.ifPresent(request -> request.watch.stop());
        pending = null;
        awaitsResult = isCommand;
        return taken;
    }

    private void respond(int status, Object body) {
        takePending(body instanceof Command)
                .ifPresent(request -> Json.respond(request.response, request.callback, status, body));
    }

    private void run(Map<MemberId, String> names, boolean restarts, Consumer<RemoteRun> onEnd) {
        try {
            respond(HttpStatus.OK_200, nemesis.run(options, names, restarts ? Optional.of(this) : Optional.empty()));
        } catch (IllegalArgumentException e) {
            respond(HttpStatus.BAD_REQUEST_400, Json.errorOf(e.getMessage()));
        } catch (IllegalStateException e) {
            respond(HttpStatus.CONFLICT_409, Json.errorOf(e.getMessage()));
        } catch (Throwable e) {
            takePending(false).ifPresent(request -> request.callback.failed(e));
            throw e;
        } finally {
            onEnd.accept(this);
        }
    }

    /** Waits as long as the test's function takes. If the test ends instead, that cancels the run. */
    @Override
    public void perform(Action action, List<String> members) throws CommandFailure, InterruptedException {
        respond(HttpStatus.OK_200, new Command(action, members));
        while (!nemesis.isCanceled()) {
            Result result = results.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
            if (result != null) {
                if (result.error.isPresent()) {
                    throw new CommandFailure(result.error.get());
                }
                return;
            }
        }
        throw new InterruptedException();
    }
}
