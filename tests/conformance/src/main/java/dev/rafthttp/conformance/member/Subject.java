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
 * The implementation under test as the cases see it: a member of a cluster of three, whose other members the suite simulates. It can be
 * started again, in a new directory, after a case has ended it. Not for several threads.
 */
public final class Subject implements AutoCloseable {
    /** All requests come from one process. Without this name they could be taken for those of several members. */
    private static final String INSTANCE = UUID.randomUUID().toString();

    /** High, so that a Raft that has started elections meanwhile still follows. */
    static final long FIRST_TERM = 1_000_000;

    private static final Duration START = Duration.ofMinutes(3);
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Duration POLL = Duration.ofMillis(2);

    private final Fixture fixture;
    private final Dialect dialect;
    private final Path folder;
    private final int patience;
    private final List<SimulatedMember> simulated = new ArrayList<>();
    private final BlockingQueue<Taken> taken = new LinkedBlockingQueue<>();
    private final BlockingQueue<byte[]> arrivals = new LinkedBlockingQueue<>();
    private final SimulatedMember peer;
    private long marks = Taken.FIRST_MARK;
    private long term = FIRST_TERM;
    private int runs;
    private ChildProcess run;
    private Raft raft;

    /**
     * Starts the implementation.
     *
     * @param folder for its data and its output, without those of another subject
     * @param patience how many times as long as usual the suite waits
     */
    public Subject(Fixture fixture, Dialect dialect, Path folder, int patience)
            throws IOException, InterruptedException {
        this.fixture = fixture;
        this.dialect = dialect;
        this.folder = folder;
        this.patience = patience;
        Ids ids = fixture.ids();
        this.peer = simulate(fixture.peerPort(), ids.peer(), arrivals::add);
        simulate(fixture.otherPort(), ids.other(), ignored -> {});
        if (fixture.isRelay()) {
            simulate(fixture.memberTarget(), ids.member(), posted -> taken.add(Taken.message(posted)));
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
        Path data = Files.createDirectory(folder.resolve("run-" + runs));
        ChildProcess started = Command.of(fixture.command(data)).start(folder.resolve("run-" + runs + ".log"));
        long end = System.nanoTime() + START.toNanos();
        while (!isResponding()) {
            if (started.endsWithin(Duration.ofMillis(50)) || System.nanoTime() > end) {
                String output = ProcessOutput.lastLines(started);
                started.close();
                throw new IOException("did not start, " + started + "\n" + output);
            }
        }
        return started;
    }

    /** SIGTERM first: a wrapper such as {@code docker run} ends the implementation only then. */
    private void stop() {
        try (ChildProcess stopped = run) {
            stopped.process().destroy();
            stopped.endsWithin(Duration.ofSeconds(5));
        }
    }

    private Raft connect() throws IOException, InterruptedException {
        if (fixture.isRelay()) {
            return new RelayedRaft(fixture.peerFrontend(), this::relayedStream, fixture.ids(), taken::add);
        }
        if (fixture.hasNode()) {
            return new NodeRaft(fixture.nodePort(), fixture.ids().other(), taken::add);
        }
        return new RespondingRaft(fixture.port(), pull(StreamKind.MESSAGE), fixture.ids(), peer, taken::add);
    }

    private Request relayedStream(StreamKind kind) {
        Ids ids = fixture.ids();
        return request("GET", kind.pullPath(ids.member()))
                .with(Request.FROM, Long.toHexString(ids.member()))
                .with(Request.TO, Long.toHexString(ids.peer()));
    }

    private boolean isResponding() {
        try {
            return ask(new Request("GET", "/raft/probing"), new byte[0]).status() == 200;
        } catch (IOException notYet) {
            return false;
        }
    }

    /**
     * Starts the implementation again if the last case has ended it.
     *
     * @return how it ended; empty if it lives
     */
    public Optional<String> reviveIfDead() throws IOException, InterruptedException {
        if (run.isAlive() && isResponding()) {
            return Optional.empty();
        }
        String end = run.endsWithin(limit(PATIENCE))
                ? "the process ended"
                        + ProcessOutput.reason(run).map(": "::concat).orElse("")
                : "the process does not respond any longer";
        raft.close();
        stop();
        run = start();
        raft = connect();
        return Optional.of(end);
    }

    /** The headers of a request from the peer, with everything that it should have. */
    public Request request(String method, String path) {
        Ids ids = fixture.ids();
        return new Request(method, path)
                .with(Request.FROM, Long.toHexString(ids.peer()))
                .with(Request.TO, Long.toHexString(ids.member()))
                .with(Request.CLUSTER, Long.toHexString(ids.cluster()))
                .with(Request.VERSION, SimulatedMember.VERSION)
                .with(Request.MIN_VERSION, "3.0.0")
                .with("X-PeerURLs", fixture.peerUrl())
                .with("X-Rafthttp-Instance", INSTANCE);
    }

    /** The peer's request for a stream of the implementation. */
    public Request pull(StreamKind kind) {
        return request("GET", kind.pullPath(fixture.ids().peer()));
    }

    /** The same request from the other member, whose streams nobody else reads. */
    public Request pullAsOther(StreamKind kind) {
        return request("GET", kind.pullPath(ids().other())).with(Request.FROM, Long.toHexString(ids().other()));
    }

    /** Opens a stream to the implementation, as the peer, in the push dialect. */
    public Request push(StreamKind kind) {
        return request("POST", kind.pushPath())
                .with("Content-Type", "application/octet-stream")
                .with("Expect", "100-continue")
                .with(Request.ENCODING, "chunked");
    }

    /** A connection to the implementation. */
    public HttpConnection connection() throws IOException {
        HttpConnection connection = HttpConnection.to(fixture.port());
        connection.within(limit(PATIENCE));
        return connection;
    }

    /** How long the suite waits on this machine for something that must happen within the allowed time. */
    public Duration limit(Duration allowed) {
        return allowed.multipliedBy(patience);
    }

    /** Sends a request on a connection of its own. */
    public Response ask(Request request, byte[] body) throws IOException {
        try (HttpConnection connection = connection()) {
            connection.send(request);
            connection.write(body);
            return connection.readResponse();
        }
    }

    /** A new stream from the peer to the implementation. */
    public Feed feed(StreamKind kind) throws IOException, InterruptedException {
        return dialect == Dialect.PUSH ? pushedFeed(kind) : peer.take(kind, limit(PATIENCE));
    }

    /** The same, in the push dialect. */
    public PushedFeed pushedFeed(StreamKind kind) throws IOException {
        return pushedFeed(kind, push(kind));
    }

    /** The same, opened by another request than the usual one. */
    public PushedFeed pushedFeed(StreamKind kind, Request request) throws IOException {
        return new PushedFeed(connection(), kind, request);
    }

    /** How the implementation asks for a stream, in etcd's dialect. */
    public Headers requestForStream(StreamKind kind) throws IOException, InterruptedException {
        try (PulledFeed feed = peer.take(kind, limit(PATIENCE))) {
            return feed.request();
        }
    }

    /** The next mark, which no message has had. */
    public long nextMark() {
        return ++marks;
    }

    /** A term that is higher than all before, so that the peer leads. */
    public long nextTerm() {
        term += 10;
        return term;
    }

    /** A heartbeat with a mark, from the peer. */
    public RaftMessage heartbeat(long mark) {
        return RaftMessage.of(MessageType.MsgHeartbeat, ids().peer(), ids().member())
                .term(nextTerm())
                .context(mark);
    }

    /** A MsgApp with a mark, from the peer, that follows an entry which the implementation does not have. */
    public RaftMessage app(long mark) {
        long newTerm = nextTerm();
        return RaftMessage.of(MessageType.MsgApp, ids().peer(), ids().member())
                .term(newTerm)
                .logTerm(newTerm)
                .index(mark);
    }

    /** Waits until Raft has taken the message with a mark; returns what it took before, since the last call. */
    public List<Taken> takenBefore(long mark) throws IOException, InterruptedException {
        List<Taken> before = new ArrayList<>();
        for (Taken next = nextTaken(); next.mark() != mark; next = nextTaken()) {
            before.add(next);
        }
        return before;
    }

    /** The same for a message that was sent by a stream, which the implementation must not close meanwhile. */
    public List<Taken> takenBefore(long mark, Feed feed) throws IOException, InterruptedException {
        long end = System.nanoTime() + limit(PATIENCE).toNanos();
        while (taken.stream().noneMatch(each -> each.mark() == mark) && System.nanoTime() < end) {
            feed.keepAlive();
            if (feed.endsWithin(POLL) && taken.stream().noneMatch(each -> each.mark() == mark)) {
                throw new IOException("the implementation closed the stream");
            }
        }
        return takenBefore(mark);
    }

    /** Whether the implementation's process runs. */
    public boolean isAlive() {
        return run.isAlive();
    }

    /** Waits until what was sent before has arrived, and forgets it. If the implementation is dead, that is seen later. */
    public void settle() throws InterruptedException {
        long mark = nextMark();
        try (Feed feed = feed(StreamKind.MESSAGE)) {
            feed.write(Frames.message(heartbeat(mark).bytes()));
            takenBefore(mark, feed);
        } catch (IOException dead) {
            forget();
        }
    }

    /** Forgets what Raft has taken, and what has come, before a new case. */
    public void forget() {
        taken.clear();
        arrivals.clear();
    }

    /** Waits for what Raft takes next. */
    public Taken nextTaken() throws IOException, InterruptedException {
        Taken next = taken.poll(limit(PATIENCE).toMillis(), TimeUnit.MILLISECONDS);
        if (next == null) {
            throw new IOException(
                    "Raft did not get the message within " + limit(PATIENCE).toSeconds() + " s");
        }
        return next;
    }

    /** The messages that came to the peer from the implementation, by post and in the push dialect also by stream. */
    public BlockingQueue<byte[]> arrivals() {
        return arrivals;
    }

    public Ids ids() {
        return fixture.ids();
    }

    /** Whether the members have the IDs of the golden captures. */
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

    /** The member that the suite simulates. */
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
