package dev.rafthttp.internal.server.connector;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.jetty.LingeringClose;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.tls.MemberBinding;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses posts whose sender shows the certificate of another member. A relay needs this, because it passes posts on
 * with its own certificate. The member behind the relay therefore never sees the sender's. Any thread.
 */
public final class CertifiedPosts extends Handler.Wrapper {
    private static final Logger LOG = LoggerFactory.getLogger(CertifiedPosts.class);
    private static final String SENDER = CertifiedPosts.class.getName() + ".sender";

    private static final String CHECK = CertifiedPosts.class.getName() + ".check";

    private final LogLimiter refusals = new LogLimiter(System::nanoTime);
    private final ClusterId cluster;
    private final MemberBinding binding;
    private final Function<MemberId, List<URI>> urls;
    private final Consumer<MemberId> impersonated;

    /**
     * @param binding decides which members a sender's certificate may speak for
     * @param urls gives a member's URLs; none if the member is not known
     * @param impersonated called with the member in whose name a post came without its certificate
     */
    public CertifiedPosts(
            ClusterId cluster,
            MemberBinding binding,
            Function<MemberId, List<URI>> urls,
            Consumer<MemberId> impersonated,
            Handler next) {
        super(next);
        this.cluster = cluster;
        this.binding = binding;
        this.urls = urls;
        this.impersonated = impersonated;
    }

    /** The member whose certificate a post came with; empty if no handler of this kind has checked that. */
    public static Optional<MemberId> sender(Request request) {
        return Optional.ofNullable((MemberId) request.getAttribute(SENDER));
    }

    /** Whether the certificate of a post is still that of its sender, who may have moved while the body arrived. */
    public static boolean isStillCertified(Request request) {
        return !(request.getAttribute(CHECK) instanceof CertifiedPosts check)
                || check.refusal(request).isEmpty();
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String path = request.getHttpURI().getCanonicalPath();
        boolean isPost = HttpMethod.POST.is(request.getMethod())
                && (Protocol.PIPELINE_PATH.equals(path) || Protocol.SNAPSHOT_PATH.equals(path));
        Optional<String> refusal = isPost ? refusal(request) : Optional.empty();
        if (refusal.isEmpty()) {
            return super.handle(request, response, callback);
        }
        long suppressed = refusals.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "refused a post from {} at {} because of its certificate: {}; {} more since the last such line",
                    LogText.quoted(request.getHeaders().get(Protocol.SERVER_FROM)),
                    Request.getRemoteAddr(request),
                    refusal.get(),
                    suppressed);
        }
        response.setStatus(Refusal.CERTIFICATE_MISMATCH.status());
        response.getHeaders().put(Protocol.CLUSTER_ID, cluster.toString());
        Callback rest = LingeringClose.lingering(
                request.getHeaders(),
                response.getHeaders(),
                request,
                request.getConnectionMetaData().getConnection().getEndPoint(),
                request.getComponents().getExecutor(),
                request.getComponents().getScheduler(),
                callback);
        Content.Sink.write(response, true, Refusal.CERTIFICATE_MISMATCH.words() + "\n", rest);
        return true;
    }

    private Optional<String> refusal(Request request) {
        String from = request.getHeaders().get(Protocol.SERVER_FROM);
        X509Certificate[] chain = ClientTrust.chainOf(request.getConnectionMetaData());
        if (from == null || chain.length == 0) {
            return Optional.of("it names no sender, or shows no certificate");
        }
        MemberId sender;
        try {
            sender = MemberId.parse(from);
        } catch (IllegalArgumentException e) {
            return Optional.of("its sender is no member ID");
        }
        Optional<String> refusal = binding.refusal(chain[0], sender, urls.apply(sender));
        if (refusal.isPresent()) {
            impersonated.accept(sender);
        } else {
            request.setAttribute(SENDER, sender);
            request.setAttribute(CHECK, this);
        }
        return refusal;
    }
}
