package dev.rafthttp.internal.server;

import dev.rafthttp.Direction;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.node.RelayHooks.StreamRequest;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.server.AdmittedStream.NewStream;
import dev.rafthttp.internal.server.AdmittedStream.NextBatch;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the long-lived streams under {@code /raft/stream}. Corresponds to etcd's {@code streamHandler}.
 *
 * <p>A peer normally opens a stream with a chunked {@code POST}, such as to {@code /raft/stream/msgappv2}. The request
 * body carries its messages, and the response body carries the acknowledgements. There are two variants:
 *
 * <ul>
 *   <li>Behind a proxy that buffers requests, the peer sends the same bytes in batches, one {@code POST} each.
 *   <li>In etcd's dialect, the peer sends a {@code GET}, and the response body carries this member's messages.
 * </ul>
 *
 * <p>Requests are asynchronous, so an open stream occupies no thread.
 */
final class StreamServlet extends HttpServlet {
    private static final Logger LOG = LoggerFactory.getLogger(StreamServlet.class);

    private final transient PeerEnvironment environment;
    private final transient Admission admission;
    private final transient Rejections rejections;
    private final transient CertificateGuard certificates;

    StreamServlet(
            PeerEnvironment environment, Admission admission, Rejections rejections, CertificateGuard certificates) {
        this.environment = environment;
        this.admission = admission;
        this.rejections = rejections;
        this.certificates = certificates;
    }

    /**
     * WIRE: a {@code GET} takes the same steps as a {@code POST}, and {@link Admission} rejects any other method as etcd
     * does, so the default responses of {@link HttpServlet} do not apply.
     */
    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) {
        doPost(request, response);
    }

    /** Admits the request, negotiates the extensions, and accepts the stream. Returns while the request stays open. */
    @Override
    protected void doPost(HttpServletRequest request, HttpServletResponse response) {
        setCommonHeaders(response);
        HostServer.preventCompression(request, response);
        try {
            AdmittedStream admitted = admission.admitStream(request, response);
            if (admitted instanceof NewStream stream) {
                Extensions extensions = negotiate(stream, request);
                admission.recordSource(stream, request);
                accept(stream, extensions, request);
            } else if (admitted instanceof NextBatch batch) {
                receive(batch, request, response);
            }
        } catch (RejectedException e) {
            rejections.rejectStream(request, e.rejection());
        }
    }

    /** WIRE: a rejection also needs these headers, because the sender trusts it only if it comes from its cluster. */
    private void setCommonHeaders(HttpServletResponse response) {
        response.setHeader(
                Protocol.SERVER_VERSION, environment.announcedVersion().toString());
        response.setHeader(Protocol.CLUSTER_ID, environment.config().clusterId().toString());
        response.setHeader(Protocol.ACCEL_BUFFERING, "no");
    }

    /** Selects from the extensions that the peer offers, and records its version. */
    private Extensions negotiate(NewStream stream, HttpServletRequest request) throws RejectedException {
        TransportConfig config = environment.config();
        Extensions extensions = Negotiation.select(config, ServletContextRequest.getServletContextRequest(request));
        Negotiation.checkChecksums(config, stream.peer(), extensions.hasChecksums());
        stream.peer().events().emit(new InternalEvent.VersionAnnounced(stream.version()));
        return extensions;
    }

    /** Responds with 200, and attaches the stream to its lane of the peer. */
    private void accept(NewStream stream, Extensions extensions, HttpServletRequest request) {
        var pending = new ServletStreamRequest(environment, rejections, certificates, stream, request);
        try {
            if (!offerToRelay(stream, extensions, pending)) {
                pending.accept();
            }
        } catch (Throwable e) {
            LOG.error(
                    "failed to open {} stream for peer {}",
                    stream.type().label(),
                    stream.peer().id(),
                    e);
            pending.reject(Rejection.abort(e));
        }
    }

    /** Returns whether a relay takes over, because it accepts a stream only once its member is ready for that. */
    private boolean offerToRelay(NewStream stream, Extensions extensions, StreamRequest pending) {
        return !isRenewal(stream, extensions)
                && environment.hooks().intercept(stream.peer().id(), stream.type(), stream.direction(), pending);
    }

    /** Returns whether the stream continues one that has already been accepted. */
    private static boolean isRenewal(NewStream stream, Extensions extensions) {
        return stream.direction() == Direction.INBOUND
                && extensions.isStandby()
                && stream.peer().streams().isReceiving(stream.type());
    }

    /** Passes a batch to its stream. */
    private void receive(NextBatch batch, HttpServletRequest request, HttpServletResponse response) {
        if (batch.headers().position() == Batch.Position.FIRST) {
            // The first batch was repeated, so the sender may have missed the result of the negotiation.
            Negotiation.announce(batch.peer(), batch.stream().extensions(), response);
        }
        Quota.Charge charge = batch.peer().posts().quota().open();
        BatchPost.read(environment, rejections, request, batch.headers(), batch.stream(), charge);
    }
}
