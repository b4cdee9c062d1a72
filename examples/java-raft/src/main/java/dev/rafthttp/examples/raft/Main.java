package dev.rafthttp.examples.raft;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Scanner;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one member until the process is stopped. Proposes each line of standard input, and prints the outcome and every
 * change of the replica. Exits with status 1 if the node fails, and with 2 if the arguments are invalid.
 */
public final class Main {
    private static final Logger LOG = LoggerFactory.getLogger(Main.class);

    private static final String USAGE = """
            usage: ID DATA-DIRECTORY CERTIFICATE-FILE KEY-FILE CA-FILE URL...
            The URLs are those of members 1, 2 and so on, in the form https://HOST:PORT.""";
    private static final int FIRST_URL = 5;

    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final Duration TICK = Duration.ofMillis(100);
    private static final int MAX_ENTRIES_PER_MESSAGE = 1024;

    /** Low, so that you soon see a snapshot. A real node would take one after many thousands of entries. */
    private static final int SNAPSHOT_EVERY = 100;

    private Main() {}

    public static void main(String[] args) {
        try {
            run(parse(args), Path.of(args[1]), PeerTls.mutual(Path.of(args[2]), Path.of(args[3]), Path.of(args[4])));
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage() + "\n" + USAGE);
            System.exit(2);
        } catch (IOException | RuntimeException e) {
            LOG.error("member {} has failed", args[0], e instanceof CompletionException ? e.getCause() : e);
            System.exit(1);
        }
    }

    private static Config parse(String[] args) {
        if (args.length <= FIRST_URL) {
            throw new IllegalArgumentException("too few arguments");
        }
        Map<MemberId, List<URI>> members = new HashMap<>();
        for (int i = FIRST_URL; i < args.length; i++) {
            members.put(new MemberId(members.size() + 1), List.of(URI.create(args[i])));
        }
        MemberId id = MemberId.parse(args[0]);
        if (!members.containsKey(id)) {
            throw new IllegalArgumentException("member " + id + " has no URL; there are " + members.size());
        }
        return new Config(id, members, TICK, SNAPSHOT_EVERY, MAX_ENTRIES_PER_MESSAGE);
    }

    private static void run(Config config, Path directory, PeerTls tls) throws IOException {
        URI url = Objects.requireNonNull(config.members().get(config.id())).get(0);
        RaftNode.TransportFactory library =
                (callback, executor, snapshots) -> JettyRaftTransport.builder(config.id(), CLUSTER)
                        .listen(url.getHost(), url.getPort())
                        .tls(tls)
                        .callbackExecutor(executor)
                        .snapshotReceiver(snapshots)
                        .build(callback);
        StateMachine<Integer> lines =
                new ReplicatedLines((digest, index) -> System.out.println("replica at index " + index + ": " + digest));

        try (RaftNode<Integer> node = new RaftNode<>(config, directory, lines, library)) {
            node.start();
            Runtime.getRuntime().addShutdownHook(new Thread(node::close));
            Thread input = new Thread(() -> proposeInput(node), "input");
            input.setDaemon(true);
            input.start();
            node.stopped().join();
        }
    }

    private static void proposeInput(RaftNode<Integer> node) {
        Scanner input = new Scanner(System.in, StandardCharsets.UTF_8);
        while (input.hasNextLine()) {
            String line = input.nextLine();
            try {
                int number = node.propose(ByteString.copyFromUtf8(line)).join();
                System.out.println("committed: " + line + " (line " + number + ")");
            } catch (CompletionException e) {
                System.out.println(
                        "failed: " + Objects.requireNonNull(e.getCause()).getMessage());
            } catch (IllegalArgumentException e) {
                System.out.println("failed: " + e.getMessage());
            }
        }
    }
}
