package dev.rafthttp.kvstore.kv;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.MemberEndpoint;
import io.microraft.RaftEndpoint;
import io.microraft.exception.IndeterminateStateException;
import io.microraft.exception.NotLeaderException;
import io.microraft.exception.RaftException;
import java.net.URI;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code PUT /kv/{key}}, {@code GET /kv/{key}} and {@code GET /kv/} for one member.
 *
 * <p>{@code PUT} stores the request body as the value. It responds with 204 once the write is committed, 307 with the
 * leader's URL if this member is not the leader, or 503 if there is no leader or the outcome is unknown. {@code GET}
 * reads the local replica, which may lag behind the leader, and responds with 200 or 404, or with 503 while the member
 * is not ready. Without a key, it always returns the whole replica as a JSON object, whose values are decoded as UTF-8.
 */
final class KvHandler extends Handler.Abstract {
    private static final long COMMIT_TIMEOUT_SECONDS = 5;

    private final KvNode node;
    private final Map<MemberId, URI> kvUrls;

    /** @param kvUrls the client URL of each member */
    KvHandler(KvNode node, Map<MemberId, URI> kvUrls) {
        this.node = node;
        this.kvUrls = kvUrls;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        String path = request.getHttpURI().getDecodedPath();
        if (path == null || !path.startsWith(KvServer.KEYS_PATH)) {
            return false;
        }
        String key = path.substring(KvServer.KEYS_PATH.length());
        if (key.isEmpty()) {
            if (HttpMethod.GET.is(request.getMethod())) {
                Json.respond(response, callback, HttpStatus.OK_200, json(node.replica()));
            } else {
                response.getHeaders().put(HttpHeader.ALLOW, "GET");
                respond(
                        response,
                        callback,
                        HttpStatus.METHOD_NOT_ALLOWED_405,
                        "method not allowed; use GET, or specify a key in the path");
            }
        } else if (HttpMethod.PUT.is(request.getMethod())) {
            readValue(request, response, callback, value -> put(key, value, request, response, callback));
        } else if (HttpMethod.GET.is(request.getMethod())) {
            get(key, response, callback);
        } else {
            response.getHeaders().put(HttpHeader.ALLOW, "GET, PUT");
            respond(response, callback, HttpStatus.METHOD_NOT_ALLOWED_405, "method not allowed; use GET or PUT");
        }
        return true;
    }

    /**
     * Reads the request body. A body that exceeds the size limit is still read to the end and discarded, because many
     * clients do not read the response until they have sent the whole request.
     */
    private static void readValue(Request request, Response response, Callback callback, Consumer<ByteString> onValue) {
        ByteString.Output value = ByteString.newOutput();
        Content.Sink sink = (last, bytes, written) -> {
            if (value.size() <= KvServer.MAX_VALUE_BYTES) {
                byte[] chunk = BufferUtil.toArray(bytes);
                value.write(chunk, 0, chunk.length);
            }
            written.succeeded();
        };
        Runnable read = () -> {
            if (value.size() <= KvServer.MAX_VALUE_BYTES) {
                onValue.accept(value.toByteString());
            } else {
                String error = "value exceeds the limit of " + KvServer.MAX_VALUE_BYTES + " bytes";
                respond(response, callback, HttpStatus.PAYLOAD_TOO_LARGE_413, error);
            }
        };
        Content.copy(request, sink, Callback.from(read, callback::failed));
    }

    private void put(String key, ByteString value, Request request, Response response, Callback callback) {
        node.put(key, value).orTimeout(COMMIT_TIMEOUT_SECONDS, TimeUnit.SECONDS).whenComplete((replaced, failure) -> {
            if (failure == null) {
                response.setStatus(HttpStatus.NO_CONTENT_204);
                callback.succeeded();
            } else {
                fail(request, response, callback, failure);
            }
        });
    }

    private void get(String key, Response response, Callback callback) {
        Optional<String> notReadyReason = node.notReadyReason();
        if (notReadyReason.isPresent()) {
            respond(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, notReadyReason.get());
            return;
        }
        Optional<ByteString> value = node.get(key);
        if (value.isEmpty()) {
            respond(response, callback, HttpStatus.NOT_FOUND_404, "no such key: " + key);
        } else {
            response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/octet-stream");
            response.write(true, value.get().asReadOnlyByteBuffer(), callback);
        }
    }

    private static JsonObject json(Replica replica) {
        JsonObject json = new JsonObject();
        replica.entries().forEach((key, value) -> json.addProperty(key, value.toStringUtf8()));
        return json;
    }

    private void fail(Request request, Response response, Callback callback, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof NotLeaderException notLeader) {
            redirect(request, response, callback, notLeader.getLeader());
        } else if (cause instanceof IndeterminateStateException || cause instanceof TimeoutException) {
            respond(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, "write outcome unknown; retry the request");
        } else if (cause instanceof RaftException || cause instanceof IllegalStateException) {
            respond(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, cause.toString());
        } else {
            Response.writeError(request, response, callback, cause);
        }
    }

    private void redirect(Request request, Response response, Callback callback, @Nullable RaftEndpoint leader) {
        Optional<URI> url = leader instanceof MemberEndpoint member
                ? Optional.ofNullable(kvUrls.get(member.id()))
                : Optional.empty();
        if (url.isEmpty()) {
            respond(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, "no leader is known");
            return;
        }
        response.getHeaders()
                .put(HttpHeader.LOCATION, url.get() + request.getHttpURI().getPath());
        respond(
                response,
                callback,
                HttpStatus.TEMPORARY_REDIRECT_307,
                "member " + node.id() + " is not the leader; the leader is member " + leader);
    }

    private static void respond(Response response, Callback callback, int status, String text) {
        response.setStatus(status);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "text/plain; charset=utf-8");
        Content.Sink.write(response, true, text + "\n", callback);
    }
}
