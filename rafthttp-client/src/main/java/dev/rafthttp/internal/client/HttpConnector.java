package dev.rafthttp.internal.client;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.dial.BatchSender;
import dev.rafthttp.internal.peer.dial.Connector;
import dev.rafthttp.internal.peer.dial.DialedStream;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Protocol;
import java.net.URI;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpScheme;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/** Dials one peer's streams using Jetty's client. Thread-safe. */
record HttpConnector(PeerEnvironment environment, AnyHostClient http, RequestHeaders headers, Peer peer)
        implements Connector {

    @Override
    public DialedStream newStream(StreamType type, URI url, DialedStream.Listener listener) {
        return peer.dialect() == Dialect.PUSH
                ? new PushStream(environment, http, headers, peer, type, url, offer(url, listener), listener)
                : new PullStream(http, headers, environment, peer, type, url, listener);
    }

    @Override
    public DialedStream newBatches(StreamType type, URI url, DialedStream.Listener listener) {
        Checksums checksums = environment.config().checksums();
        HttpBatches batches = new HttpBatches(http, headers, peer, type, url, offer(url, listener), checksums);
        return new BatchSender(environment, peer.id(), peer.streams()::attach, type, batches, listener);
    }

    private Extensions offer(URI url, DialedStream.Listener listener) {
        Extensions offer = Extensions.offer(environment.config(), HttpScheme.HTTPS.is(url.getScheme()));
        return listener.handover().isDone() ? offer : offer.withStandby();
    }

    @Override
    public @Nullable Certificates certificates(URI url) {
        return ClientTls.certificates(http, url, peer.id());
    }

    @Override
    public void restartConnects() {
        http.restartConnects(peer.id());
    }

    @Override
    public void probe(URI url, long timeoutNanos, Consumer<OptionalLong> roundTrip) {
        Clock clock = environment.scheduler();
        AtomicLong start = new AtomicLong();
        http.newRequest(url)
                .tag(peer.id())
                .path(Protocol.PROBING_PATH)
                .timeout(timeoutNanos, TimeUnit.NANOSECONDS)
                // Exclude the connect time, which could hide the delay of a stream.
                .onRequestHeaders(request -> start.set(clock.nanoTime()))
                // WIRE: do not require a cluster ID. A probe may be forwarded to etcd, which does not send that header.
                .send(result -> roundTrip.accept(
                        result.isSucceeded() && result.getResponse().getStatus() == HttpStatus.OK_200
                                ? OptionalLong.of(clock.nanoTime() - start.get())
                                : OptionalLong.empty()));
    }
}
