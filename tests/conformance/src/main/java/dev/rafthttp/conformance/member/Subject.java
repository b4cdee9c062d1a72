package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The implementation under test. It runs as one member of a three-member cluster, and the suite simulates the other two
 * members. If a test case crashes the process, the process is restarted with a new data directory. Not thread-safe.
 */
public final class Subject implements AutoCloseable {
    /** Incarnation sent with every request, so that the simulated peer is not mistaken for a duplicate member. */
    private static final String INCARNATION = UUID.randomUUID().toString();

    /** The initial term of test messages. It is higher than any term that the implementation reaches on its own. */
    static final long FIRST_TERM = 1_000_000;

    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration POLL = Duration.ofMillis(2);

    private final Fixture fixture;
    private final Dialect dialect;
    private final Path directory;
    private final int timeoutFactor;
    private final List<SimulatedMember> simulated = new ArrayList<>();
    private final BlockingQueue<Delivery> delivered = new LinkedBlockingQueue<>();
    private final BlockingQueue<byte[]> arrivals = new LinkedBlockingQueue<>();
    private final SimulatedMember peer;
    private long marks = Delivery.FIRST_MARK;
    private long term = FIRST_TERM;
    private int runs;
    private ChildProcess run;
    private Raft raft;

    /**
     * Starts the implementation.
     *
     * @param directory a dedicated directory for data and output
     * @param timeoutFactor the multiplier for all timeouts
     */
    public Subject(Fixture fixture, Dialect dialect, Path directory, int timeoutFactor)
            throws IOException, InterruptedException {
        this.fixture = fixture;
        this.dialect = dialect;
        this.directory = directory;
        this.timeoutFactor = timeoutFactor;
        Ids ids = fixture.ids();
        this.peer = simulate(fixture.peerPort(), ids.peer(), arrivals::add);
        simulate(fixture.otherPort(), ids.other(), ignored -> {});
        if (fixture.isRelay()) {
            simulate(fixture.memberTarget(), ids.member(), posted -> delivered.add(Delivery.message(posted)));
        }
        this.run = start();
        this.raft = connect();
    }

    private SimulatedMember simulate(int port, long id, Consumer<byte[]> arrived) throws IOException {
        SimulatedMember member = new SimulatedMember(
                port, id, fixture.ids().member(), fixture.ids().cluster(), arrived);
        simulated.add(member);
        return member;
    }

    private ChildProcess start() throws IOException, InterruptedException {
        runs++;
        Path data = Files.createDirectory(directory.resolve("run-" + runs));
        ChildProcess started = Command.of(fixture.command(data)).start(directory.resolve("run-" + runs + ".log"));
        long end = System.nanoTime() + START_TIMEOUT.toNanos();
        while (!isResponding()) {
            if (started.exitsWithin(Duration.ofMillis(50)) || System.nanoTime() > end) {
                String output = ProcessOutput.lastLines(started);
                started.close();
                throw new IOException("implementation did not start: " + started + "\n" + output);
            }
        }
        return started;
    }

    /**
     * Stops the process. Sends SIGTERM first, so that a wrapper such as {@code docker run} has a chance to stop the
     * implementation.
     */
    private void stop() {
        try (ChildProcess stopped = run) {
            stopped.process().destroy();
            stopped.exitsWithin(Duration.ofSeconds(5));
        }
    }

    private Raft connect() throws IOException, InterruptedException {
        if (fixture.isRelay()) {
            return new RelayedRaft(fixture.peerFrontend(), this::relayedStream, fixture.ids(), delivered::add);
        }
        if (fixture.hasNode()) {
            return new NodeRaft(fixture.nodePort(), fixture.ids(), delivered::add);
        }
        return new RespondingRaft(fixture.port(), pull(StreamKind.MESSAGE), fixture.ids(), peer, delivered::add);
    }

    private Request relayedStream(StreamKind kind) {
        Ids ids = fixture.ids();
        return request("GET", kind.pullPath(ids.member()))
                .with(Request.FROM, Long.toHexString(ids.member()))
                .with(Request.TO, Long.toHexString(ids.peer()));
    }

    private boolean isResponding() {
        try {
            return exchange(new Request("GET", "/raft/probing"), new byte[0]).status() == 200;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Restarts the implementation if it has exited or stopped responding.
     *
     * @return a description of the failure, or empty if the implementation is healthy
     */
    public Optional<String> restartIfDead() throws IOException, InterruptedException {
        if (run.isAlive() && isResponding()) {
            return Optional.empty();
        }
        String end = run.exitsWithin(limit(TIMEOUT))
                ? "process exited" + ProcessOutput.reason(run).map(": "::concat).orElse("")
                : "process stopped responding";
        raft.close();
        stop();
        run = start();
        raft = connect();
        return Optional.of(end);
    }

    /** Returns a request that identifies the simulated peer as its sender and includes all required headers. */
    public Request request(String method, String path) {
        Ids ids = fixture.ids();
        return new Request(method, path)
                .with(Request.FROM, Long.toHexString(ids.peer()))
                .with(Request.TO, Long.toHexString(ids.member()))
                .with(Request.CLUSTER, Long.toHexString(ids.cluster()))
                .with(Request.VERSION, SimulatedMember.VERSION)
                .with(Request.MIN_VERSION, "3.0.0")
                .with("X-PeerURLs", fixture.peerUrl())
                .with("X-Rafthttp-Incarnation", INCARNATION);
    }

    /** Returns the peer's stream request in etcd's dialect. */
    public Request pull(StreamKind kind) {
        return request("GET", kind.pullPath(fixture.ids().peer()));
    }

    /** Returns a stream request from the third member. The suite does not otherwise use that member's streams. */
    public Request pullAsOther(StreamKind kind) {
        return request("GET", kind.pullPath(ids().other())).with(Request.FROM, Long.toHexString(ids().other()));
    }

    /** Returns the peer's stream request in the push dialect. */
    public Request push(StreamKind kind) {
        return request("POST", kind.pushPath())
                .with("Content-Type", "application/octet-stream")
                .with("Expect", "100-continue")
                .with(Request.ENCODING, "chunked");
    }

    /** Opens a connection to the implementation. */
    public HttpConnection connection() throws IOException {
        HttpConnection connection = HttpConnection.to(fixture.port());
        connection.setReadTimeout(limit(TIMEOUT));
        return connection;
    }

    /** Scales a protocol timeout by the configured timeout factor. */
    public Duration limit(Duration allowed) {
        return allowed.multipliedBy(timeoutFactor);
    }

    /** Sends a request on a new connection and returns the response. */
    public Response exchange(Request request, byte[] body) throws IOException {
        try (HttpConnection connection = connection()) {
            connection.send(request);
            connection.write(body);
            return connection.readResponse();
        }
    }

    /** Opens a stream from the peer to the implementation. */
    public Feed feed(StreamKind kind) throws IOException, InterruptedException {
        return dialect == Dialect.PUSH ? pushedFeed(kind) : peer.claim(kind, limit(TIMEOUT));
    }

    /** Opens a push stream from the peer to the implementation. */
    public PushedFeed pushedFeed(StreamKind kind) throws IOException {
        return pushedFeed(kind, push(kind));
    }

    /** Opens a push stream with a custom request. */
    public PushedFeed pushedFeed(StreamKind kind, Request request) throws IOException {
        return new PushedFeed(connection(), kind, request);
    }

    /** Returns the headers of the request with which the implementation opens a stream in etcd's dialect. */
    public Headers requestForStream(StreamKind kind) throws IOException, InterruptedException {
        try (PulledFeed feed = peer.claim(kind, limit(TIMEOUT))) {
            return feed.request();
        }
    }

    /** Returns a unique number for identifying a test message. */
    public long nextMark() {
        return ++marks;
    }

    /** Returns a term higher than any used so far, so that the peer is accepted as leader. */
    public long nextTerm() {
        term += 10;
        return term;
    }

    /** Returns a MsgHeartbeat from the peer that carries {@code mark} as its context. */
    public RaftMessage heartbeat(long mark) {
        return RaftMessage.of(MessageType.MsgHeartbeat, ids().peer(), ids().member())
                .term(nextTerm())
                .context(mark);
    }

    /** Returns a MsgApp from the peer with {@code mark} as its index. That index is beyond the end of any real log. */
    public RaftMessage app(long mark) {
        long newTerm = nextTerm();
        return RaftMessage.of(MessageType.MsgApp, ids().peer(), ids().member())
                .term(newTerm)
                .logTerm(newTerm)
                .index(mark);
    }

    /**
     * Waits for the message identified by {@code mark}. Returns any other messages that were delivered before it and
     * have not been consumed yet.
     */
    public List<Delivery> awaitDelivery(long mark) throws IOException, InterruptedException {
        List<Delivery> before = new ArrayList<>();
        for (Delivery next = nextDelivery(); next.mark() != mark; next = nextDelivery()) {
            before.add(next);
        }
        return before;
    }

    /** Like {@link #awaitDelivery(long)}, but keeps the stream alive and fails if the implementation closes it. */
    public List<Delivery> awaitDelivery(long mark, Feed feed) throws IOException, InterruptedException {
        long end = System.nanoTime() + limit(TIMEOUT).toNanos();
        while (delivered.stream().noneMatch(each -> each.mark() == mark) && System.nanoTime() < end) {
            feed.keepAlive();
            if (feed.endsWithin(POLL) && delivered.stream().noneMatch(each -> each.mark() == mark)) {
                throw new IOException("the implementation closed the stream");
            }
        }
        return awaitDelivery(mark);
    }

    public boolean isAlive() {
        return run.isAlive();
    }

    /** Waits for in-flight messages and discards them. Ignores crashes, which {@link #restartIfDead} detects. */
    public void settle() throws InterruptedException {
        long mark = nextMark();
        try (Feed feed = feed(StreamKind.MESSAGE)) {
            feed.write(Frames.message(heartbeat(mark).bytes()));
            awaitDelivery(mark, feed);
        } catch (IOException dead) {
            clearDeliveries();
        }
    }

    /** Discards all recorded messages. */
    public void clearDeliveries() {
        delivered.clear();
        arrivals.clear();
    }

    /** Waits for the next message delivered to Raft. */
    public Delivery nextDelivery() throws IOException, InterruptedException {
        Delivery next = delivered.poll(limit(TIMEOUT).toMillis(), TimeUnit.MILLISECONDS);
        if (next == null) {
            throw new IOException(
                    "message was not delivered to Raft within " + limit(TIMEOUT).toSeconds() + " s");
        }
        return next;
    }

    /** Returns the messages that the simulated peer has received, either in POST requests or on push streams. */
    public BlockingQueue<byte[]> arrivals() {
        return arrivals;
    }

    public Ids ids() {
        return fixture.ids();
    }

    /** Returns whether the member IDs match those in the golden captures. */
    public boolean hasCapturedIds() {
        return ids().equals(Ids.CAPTURED);
    }

    public Dialect dialect() {
        return dialect;
    }

    public boolean isRelay() {
        return fixture.isRelay();
    }

    public Raft raft() {
        return raft;
    }

    public SimulatedMember peer() {
        return peer;
    }

    @Override
    public void close() throws IOException {
        raft.close();
        stop();
        for (SimulatedMember member : simulated) {
            member.close();
        }
    }

    @Override
    public String toString() {
        return run.toString();
    }
}
