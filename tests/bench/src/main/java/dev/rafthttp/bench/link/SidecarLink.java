package dev.rafthttp.bench.link;

import dev.rafthttp.codec.FrameBuffer;
import dev.rafthttp.codec.FrameDecoder;
import dev.rafthttp.codec.FrameLimits;
import dev.rafthttp.codec.MemoryBudget;
import dev.rafthttp.codec.MessageDecoder;
import dev.rafthttp.codec.MessageEncoder;
import dev.rafthttp.member.Dialect;
import dev.rafthttp.member.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Two nodes, both in this process, each with a sidecar that is a process of its own: what the one posts, as the frames of one
 * long chunked body, the other reads as one long response. The CPU time of a run is that of the nodes, without the sidecars,
 * which {@link #processes} names.
 */
public final class SidecarLink implements Link {
    /** A member that the others know, and that is down. */
    public static final MemberId ABSENT = new MemberId(3);

    /** The limits of memory follow from the heap, so a large heap would accept what a small one refuses. */
    private static final String SMALL_HEAP = "-Xmx256m";

    private static final int READ_BYTES = 128 << 10;
    private static final byte[] END_OF_LINE = {'\r', '\n'};
    private static final int END_OF_HEAD = 0x0d0a0d0a;

    private final ServiceProcess sender;
    private final ServiceProcess receiver;
    private final Optional<ServiceProcess> relay;

    /** Where the sender reaches the receiver, or the relay before it. */
    private final URI peerUrl;

    private final SocketChannel post;
    private final SocketChannel response;
    private final MessageEncoder encoder = new MessageEncoder();
    private final FrameBuffer batch = new FrameBuffer();

    private SidecarLink(Consumer<Message> received, List<MemberId> members, boolean hasRelay, String javaOptions) {
        List<URI> urls = freeUrls(members.size());
        List<URI> known = hasRelay ? freeUrls(members.size()) : urls;
        peerUrl = known.get(1);
        relay = hasRelay ? Optional.of(relay(members, known, urls, javaOptions)) : Optional.empty();
        Dialect dialect = hasRelay ? Dialect.ETCD : Dialect.PUSH;
        sender = sidecar(members, known, 0, urls.get(0), dialect, javaOptions);
        receiver = sidecar(members, known, 1, urls.get(1), dialect, javaOptions);
        try {
            sender.awaitAttached();
            receiver.awaitAttached();
            // HTTP/1.0, so that the response is the bytes until its end, without chunks.
            response = request(receiver.node(), "GET /v1/messages HTTP/1.0\r\n\r\n");
            post = request(
                    sender.node(),
                    String.join(
                            "\r\n",
                            "POST /v1/messages HTTP/1.1",
                            "Host: localhost",
                            "Transfer-Encoding: chunked",
                            "Content-Type: application/octet-stream",
                            "",
                            ""));
        } catch (IOException e) {
            throw new UncheckedIOException("a sidecar cannot be reached", e);
        }
        Thread reader = new Thread(() -> read(received), "node-reader");
        reader.setDaemon(true);
        reader.start();
    }

    /** Opens a link between the sidecars of a cluster of two. */
    public static SidecarLink pair(Consumer<Message> received) {
        return new SidecarLink(received, List.of(SENDER, RECEIVER), false, "");
    }

    /**
     * Opens a link between two of a cluster of three, whose third member is {@link #ABSENT}.
     *
     * @param hasRelay whether messages pass a relay, in etcd's dialect, as between etcd members
     */
    public static SidecarLink withAbsentMember(Consumer<Message> received, boolean hasRelay) {
        return new SidecarLink(received, List.of(SENDER, RECEIVER, ABSENT), hasRelay, SMALL_HEAP);
    }

    private static List<URI> freeUrls(int count) {
        return Stream.generate(ServiceProcess::freeUrl).limit(count).toList();
    }

    private static ServiceProcess sidecar(
            List<MemberId> members, List<URI> known, int index, URI listen, Dialect dialect, String javaOptions) {
        List<String> options = new ArrayList<>(List.of(
                "--member-id=" + members.get(index),
                "--cluster-id=1",
                "--listen-peer-urls=" + listen,
                "--peer-dialect=" + dialect.label()));
        for (int i = 0; i < members.size(); i++) {
            options.add("--peer=" + members.get(i) + "=" + known.get(i));
        }
        return new ServiceProcess("sidecar", options, javaOptions);
    }

    private static ServiceProcess relay(
            List<MemberId> members, List<URI> frontends, List<URI> targets, String javaOptions) {
        return new ServiceProcess(
                "relay",
                List.of(
                        "--cluster-id=1",
                        "--member-ids=" + named(members),
                        "--initial-cluster=" + named(frontends),
                        "--targets=" + named(targets)),
                javaOptions);
    }

    /** Returns {@code m0=FIRST,m1=SECOND} and so on. */
    private static String named(List<?> values) {
        return IntStream.range(0, values.size())
                .mapToObj(i -> "m" + i + "=" + values.get(i))
                .collect(Collectors.joining(","));
    }

    /** The process between the sender and its receiver's node to which unauthenticated clients have access: the relay or the sidecar. */
    private ServiceProcess gate() {
        return relay.orElse(receiver);
    }

    /** Where peers and unauthenticated clients reach {@link #gate}. */
    public URI peerUrl() {
        return peerUrl;
    }

    /** The HTTP API of {@link #gate}. */
    public URI apiUrl() {
        return gate().node();
    }

    /** The process behind both URLs. */
    public ProcessHandle gateProcess() {
        return gate().handle();
    }

    private static SocketChannel request(URI node, String head) throws IOException {
        SocketChannel socket = SocketChannel.open(new InetSocketAddress(node.getHost(), node.getPort()));
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
        write(socket, ByteBuffer.wrap(head.getBytes(StandardCharsets.US_ASCII)));
        return socket;
    }

    private static void write(SocketChannel socket, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            socket.write(bytes);
        }
    }

    @Override
    public synchronized void send(Message message) {
        encoder.encode(message, batch);
        if (batch.isFull() || message.getType() != MessageType.MsgApp) {
            flush();
        }
    }

    @Override
    public synchronized void flush() {
        try {
            for (@Nullable ByteBuffer piece = batch.next(); piece != null; piece = batch.next()) {
                String size = Integer.toHexString(piece.remaining()) + "\r\n";
                ByteBuffer end = ByteBuffer.wrap(END_OF_LINE);
                ByteBuffer[] chunk = {ByteBuffer.wrap(size.getBytes(StandardCharsets.US_ASCII)), piece, end};
                // In one call, as HTTP clients do. Three would wake the sidecar up to three times per message.
                while (end.hasRemaining()) {
                    post.write(chunk);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the sidecar has ended the post", e);
        }
        batch.clear();
    }

    private void read(Consumer<Message> received) {
        FrameDecoder decoder = new MessageDecoder(FrameLimits.DEFAULT, MemoryBudget.unlimited());
        Delivery sink = new Delivery(received);
        ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
        try {
            skipHead();
            while (response.read(buffer.clear()) >= 0) {
                decoder.decode(buffer.flip(), sink);
            }
        } catch (ClosedChannelException e) {
            // The link was closed; a run that loses messages says so itself.
        } catch (IOException e) {
            throw new UncheckedIOException("the sidecar has ended the response", e);
        }
    }

    private void skipHead() throws IOException {
        ByteBuffer one = ByteBuffer.allocate(1);
        int lastFour = 0;
        while (lastFour != END_OF_HEAD && response.read(one.clear()) >= 0) {
            lastFour = lastFour << Byte.SIZE | one.get(0);
        }
    }

    @Override
    public List<ProcessHandle> processes() {
        return Stream.concat(Stream.of(sender, receiver), relay.stream())
                .map(ServiceProcess::handle)
                .toList();
    }

    @Override
    public void close() {
        try {
            post.close();
            response.close();
        } catch (IOException e) {
            throw new UncheckedIOException("a socket does not close", e);
        } finally {
            sender.close();
            receiver.close();
            relay.ifPresent(ServiceProcess::close);
        }
    }
}
