package dev.rafthttp.admin.http;

import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Limits concurrent readers of streaming endpoints, because each reader costs memory and per-message CPU time. */
public final class ReaderLimit extends Handler.Wrapper {
    private final int max;
    private final Map<String, Semaphore> free;

    /**
     * @param max the maximum number of readers per path
     * @param paths the paths of the streaming endpoints
     */
    public ReaderLimit(int max, Handler api, String... paths) {
        super(api);
        this.max = max;
        this.free = Stream.of(paths).collect(Collectors.toMap(Function.identity(), path -> new Semaphore(max)));
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String path = Request.getPathInContext(request);
        Semaphore permits = free.get(path);
        if (permits != null) {
            if (!permits.tryAcquire()) {
                Rejections.reject(
                        request,
                        response,
                        callback,
                        HttpStatus.SERVICE_UNAVAILABLE_503,
                        "too many concurrent requests for " + path + " (limit " + max + ")");
                return true;
            }
            Request.addCompletionListener(request, ended -> permits.release());
        }
        return super.handle(request, response, callback);
    }
}
