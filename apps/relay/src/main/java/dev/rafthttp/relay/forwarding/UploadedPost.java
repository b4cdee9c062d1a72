package dev.rafthttp.relay.forwarding;

import dev.rafthttp.ClusterId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.http.BodySource;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.spi.relay.RefusalResponse;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * One {@code POST /raft/snapshot} that goes on as a resumable upload while it arrives. Its sender gets the response when the member
 * behind the uplink has taken or refused the snapshot. One thread at a time.
 *
 * <p>WIRE: etcd sets no deadline for writing a snapshot or for the response, so it waits while the upload is resumed.
 */
final class UploadedPost {
    private final RelayedRequest request;
    private final Response response;
    private final Callback callback;
    private final PostInspector posts;
    private final Uplink uplink;
    private final Consumer<Throwable> hangUp;
    private final SnapshotHeader body;
    private long offset;

    /** @param hangUp ends the exchange without a response */
    UploadedPost(
            RelayedRequest request,
            Response response,
            Callback callback,
            PostInspector posts,
            Uplink uplink,
            Consumer<Throwable> hangUp) {
        this.request = request;
        this.response = response;
        this.callback = callback;
        this.posts = posts;
        this.uplink = uplink;
        this.hangUp = hangUp;
        this.body = posts.peekForUpload(request);
    }

    void start() {
        // The sender is silent while the upload waits for its turn, or for its end. The upload has its own timeout.
        request.addIdleTimeoutListener(timeout -> false);
        readMessage();
    }

    private void readMessage() {
        for (Content.Chunk chunk = body.read(); chunk != null; chunk = body.read()) {
            if (Content.Chunk.isFailure(chunk)) {
                if (!posts.respondIfRefused(request, response, callback)) {
                    hangUp.accept(chunk.getFailure());
                }
                return;
            }
            // From here on the transport counts it.
            CountedMessage checked = CountedMessage.take(request);
            if (checked != null) {
                chunk.skip(body.dataOffset() - offset);
                uplink.send(checked.message(), new BodySource(chunk, body, SnapshotSource.UNKNOWN_SIZE))
                        .whenComplete((done, failure) -> ended(failure == null ? null : Failures.cause(failure)));
                return;
            }
            offset += chunk.remaining();
            chunk.release();
        }
        body.demand(this::readMessage);
    }

    private void ended(@Nullable Throwable failure) {
        try {
            if (failure == null) {
                posts.take(response, callback);
            } else if (failure.getCause() instanceof RefusalResponse refusal) {
                passOn(refusal, failure instanceof RemovedMemberException);
            } else {
                hangUp.accept(failure);
            }
        } catch (RuntimeException | Error e) {
            callback.failed(e);
        }
    }

    /** WIRE: etcd takes any 403 for its removal, and stops for good. */
    private void passOn(RefusalResponse refusal, boolean isRemoval) {
        ClusterId cluster = posts.cluster();
        int status = refusal.status();
        String words = refusal.body().strip();
        boolean isOfMember = isRemoval
                || (status >= HttpStatus.BAD_REQUEST_400
                        && !Refusal.mayMeanRemoval(status)
                        && Refusal.isFromMember(cluster, refusal::header));
        request.abandon();
        posts.refuseBody(
                request.rest(),
                response,
                callback,
                isOfMember ? status : HttpStatus.BAD_GATEWAY_502,
                isOfMember ? words : "the next hop answered " + status + " \"" + words + "\"");
    }
}
