package dev.rafthttp.examples.raft.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Starts three members with mutual TLS, kills the leader, lets it catch up from a snapshot, and compares the replicas.
 * Exits with status 1 if a member fails, or if the replicas have not become equal within the time limit.
 */
public final class Demo {
    private static final int MEMBERS = 3;
    private static final long TIMEOUT_SECONDS = 120;
    private static final long POLL_MILLIS = 50;

    private final Path directory;
    private final List<String> urls = freeUrls();
    private final List<MemberProcess> running = new CopyOnWriteArrayList<>();
    private int written;
    private boolean isCleanedUp;

    private Demo() throws IOException {
        directory = Files.createTempDirectory("rafthttp-java-raft-");
    }

    public static void main(String[] args) throws Exception {
        Demo demo = new Demo();
        // The hook runs however the program ends, also after Ctrl-C.
        Runtime.getRuntime().addShutdownHook(new Thread(demo::cleanUp));
        CompletableFuture.delayedExecutor(TIMEOUT_SECONDS, TimeUnit.SECONDS).execute(() -> {
            System.err.println("the demo has not finished within " + TIMEOUT_SECONDS + " s");
            System.exit(1);
        });
        demo.run();
    }

    private void run() throws IOException, GeneralSecurityException, InterruptedException {
        createCertificates();
        for (int id = 1; id <= MEMBERS; id++) {
            start(id);
        }
        System.out.println("started " + MEMBERS + " processes with mutual TLS at " + String.join(", ", urls));
        MemberProcess first = write(10);

        first.kill();
        running.remove(first);
        System.out.println("killed member " + first.id());
        // The others take a snapshot after every 100 entries and keep only 50, too few for the killed member.
        MemberProcess leader = write(240);

        MemberProcess restarted = start(first.id());
        System.out.println("restarted member " + restarted.id());
        String installed = "installs the leader's snapshot at index ";
        while (restarted.lastAfter(installed).isEmpty()) {
            Thread.sleep(POLL_MILLIS);
        }
        System.out.println("member " + restarted.id() + " " + installed + restarted.lastAfter(installed));

        while (!running.stream().allMatch(member -> replicaOf(member).equals(replicaOf(leader)))) {
            Thread.sleep(POLL_MILLIS);
        }
        running.stream()
                .sorted(Comparator.comparingInt(MemberProcess::id))
                .forEach(member -> System.out.println("member " + member.id() + " is at index " + replicaOf(member)));
        System.out.println("the replicas are equal");
    }

    private static String replicaOf(MemberProcess member) {
        return member.lastAfter("replica at index ");
    }

    /** Writes lines through whichever member is the leader, and returns the last one that was. */
    private MemberProcess write(int lines) throws InterruptedException {
        int candidate = 0;
        for (int i = 0; i < lines; i++) {
            written++;
            while (!running.get(candidate).write("line " + written)) {
                candidate = (candidate + 1) % running.size();
                Thread.sleep(POLL_MILLIS);
            }
        }
        MemberProcess leader = running.get(candidate);
        System.out.println("member " + leader.id() + " is the leader, and has committed line " + written);
        return leader;
    }

    // These three methods exclude each other, so that no file or process is created during or after the cleanup.

    private synchronized void createCertificates() throws IOException, GeneralSecurityException, InterruptedException {
        Certificates.create(directory, MEMBERS);
    }

    private synchronized MemberProcess start(int id) throws IOException {
        if (isCleanedUp) {
            throw new IllegalStateException("the demo was stopped");
        }
        MemberProcess member = new MemberProcess(id, directory, urls);
        running.add(member);
        return member;
    }

    private synchronized void cleanUp() {
        isCleanedUp = true;
        running.forEach(MemberProcess::kill);
        try (Stream<Path> tree = Files.walk(directory)) {
            // In reverse order, each directory follows its contents.
            for (Path each : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + directory, e);
        }
    }

    private static List<String> freeUrls() throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            // The sockets stay open until all are bound, so that their ports differ.
            while (sockets.size() < MEMBERS) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1})));
            }
            return sockets.stream()
                    .map(socket -> "https://127.0.0.1:" + socket.getLocalPort())
                    .toList();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }
}
