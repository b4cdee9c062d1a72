package dev.rafthttp.internal.client;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.peer.BatchSender;
import dev.rafthttp.internal.peer.Connector;
import dev.rafthttp.internal.peer.DialedStream;
import dev.rafthttp.internal.peer.Extensions;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpScheme;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/** Dials one peer's streams using Jetty's client. Thread-safe. */
record HttpConnector(PeerEnvironment environment, HttpClient http, RequestHeaders headers, Peer peer)
        implements Connector {

    @Override
    public DialedStream newStream(
            StreamType type, URI url, DialedStream.Listener listener, CompletionStage<Void> previousClosed) {
        return peer.dialect() == Dialect.PUSH
                ? new PushStream(environment, http, headers, peer, type, url, offer(url), listener)
                : new PullStream(http, headers, environment, peer, type, url, listener, previousClosed);
    }

    @Override
    public DialedStream newBatches(StreamType type, URI url, DialedStream.Listener listener) {
        Checksums checksums = environment.config().checksums();
        HttpBatches batches = new HttpBatches(http, headers, peer, type, url, offer(url), checksums);
        return new BatchSender(environment, peer, type, batches, listener);
    }

    private Extensions offer(URI url) {
        return Extensions.offer(environment.config(), HttpScheme.HTTPS.is(url.getScheme()));
    }

    @Override
    public void tryStream(URI url, Consumer<Passage> result) {
        long timeoutNanos = peer.health()
                .detector()
                .closeNanos(environment.config().timers().streamTimeout().toNanos());
        new StreamTrial(environment, http, headers, peer, url, timeoutNanos)
                .run()
                .thenAccept(result);
    }

    @Override
    public @Nullable Certificates certificates(URI url) {
        return ClientTls.certificates(http, url, peer.id());
    }

    @Override
    public void verifyCertificates(URI url, Consumer<Optional<RaftTransportException>> outcome) {
        ResponseText errorBody = new ResponseText();
        newProbe(url)
                .onResponseContent((response, content) -> errorBody.add(content))
                .send(result -> outcome.accept(
                        result.isSucceeded() && result.getResponse().getStatus() == HttpStatus.OK_200
                                ? Optional.empty()
                                : Optional.of(ResponseErrors.ofStream(
                                        headers.cluster(), peer.id(), url, result, errorBody))));
    }

    @Override
    public void findPeer(URI url, Consumer<Boolean> outcome) {
        newProbe(url).send(result -> {
            HttpFields fields = result.getResponse().getHeaders();
            outcome.accept(result.isSucceeded()
                    && result.getResponse().getStatus() == HttpStatus.OK_200
                    && peer.id().toString().equals(fields.get(Protocol.SERVER_FROM))
                    && RejectionReason.isFromMember(environment.config().clusterId(), fields::get));
        });
    }

    private Request newProbe(URI url) {
        return http.newRequest(url)
                .tag(peer.id())
                .path(Protocol.PROBING_PATH)
                .headers(headers)
                .timeout(
                        peer.health()
                                .detector()
                                .dialNanos(environment
                                        .config()
                                        .timers()
                                        .dialTimeout()
                                        .toNanos()),
                        TimeUnit.NANOSECONDS);
    }
}
