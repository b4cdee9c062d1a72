package dev.rafthttp.system.stress;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParser;
import dev.rafthttp.system.dist.Distribution;
import dev.rafthttp.system.stress.Scenario.Tap;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The sidecar or relay process under test, started by the distribution's launcher. Needs Linux. */
final class Subject implements AutoCloseable {
    private static final int LOG_TAIL_LINES = 30;

    final URI api = FreeUrls.next();
    final ChildProcess process;

    /** The total size of the live objects, and a histogram of the classes that occupy the most memory. */
    record LiveHeap(long bytes, String largestClasses) {}

    Subject(Path home, Path directory, Scenario scenario, List<String> arguments) {
        List<String> all = new ArrayList<>(arguments);
        all.add("--listen-node=" + api);
        all.add("--snapshot-dir=" + directory.resolve("snapshots"));
        // Use only the C1 compiler for faster startup, except with TLS, which needs the C2 intrinsics for AES-GCM.
        String jit = scenario.tls() ? "" : " -XX:TieredStopAtLevel=1";
        process = Distribution.rafthttp(home, all)
                .env("JAVA_OPTS", "-Xmx" + scenario.heapMib() + "m" + jit)
                .start(directory.resolve("log"));
    }

    int maxMessageBytes() throws IOException {
        return JsonParser.parseString(get("/v1/status"))
                .getAsJsonObject()
                .get("maxMessageBytes")
                .getAsInt();
    }

    long budgetUsedBytes() throws IOException {
        return (long) find("^rafthttp_memory_used_bytes\\S* (\\S+)", get("/metrics"));
    }

    long peakResidentBytes() throws IOException {
        return (long) find("^VmHWM:\\s*(\\d+) kB", procFile("status")) << 10;
    }

    /** Returns the number of bytes that the process has read so far. */
    long readBytes() throws IOException {
        return (long) find("^rchar: (\\d+)", procFile("io"));
    }

    /** Measures the live heap, which forces a full garbage collection. */
    LiveHeap liveHeap() {
        String histogram = Command.of(
                        Jvm.JAVA.resolveSibling("jcmd"),
                        "-J-XX:TieredStopAtLevel=1",
                        "-J-XX:+UseSerialGC",
                        process.pid(),
                        "GC.class_histogram")
                .check();
        return new LiveHeap(
                (long) find("^Total\\s+\\d+\\s+(\\d+)", histogram),
                String.join("\n", histogram.lines().limit(12).toList()));
    }

    /** Attaches a reader to the tap. Closing the returned object detaches the reader. */
    Closeable tap(Tap tap) throws IOException {
        if (tap == Tap.NONE) {
            return () -> {};
        }
        Socket socket = new Socket(api.getHost(), api.getPort());
        String type = tap == Tap.TEXT ? "text/plain" : "application/json";
        socket.getOutputStream()
                .write(("GET /v1/tap HTTP/1.1\r\nHost: localhost\r\nAccept: " + type + "\r\n\r\n").getBytes(US_ASCII));
        InputStream response = socket.getInputStream();
        String status = new String(response.readNBytes("HTTP/1.1 200".length()), US_ASCII);
        if (!status.endsWith("200")) {
            socket.close();
            throw new IOException("failed to open the tap: " + status);
        }
        if (tap != Tap.STALLED_JSON) {
            new Thread(() -> discard(response), "tap-reader").start();
        }
        return socket;
    }

    private static void discard(InputStream in) {
        try {
            in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException closed) {
            // Expected when the tap is closed at the end of the run.
        }
    }

    String logTail() {
        List<String> lines = process.output().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_TAIL_LINES), lines.size()));
    }

    String get(String path) throws IOException {
        try (InputStream body = api.resolve(path).toURL().openStream()) {
            return new String(body.readAllBytes(), UTF_8);
        }
    }

    private String procFile(String name) throws IOException {
        return Files.readString(Path.of("/proc", String.valueOf(process.pid()), name));
    }

    private static double find(String regex, String text) {
        Matcher matcher = Pattern.compile(regex, Pattern.MULTILINE).matcher(text);
        if (!matcher.find()) {
            throw new IllegalStateException("no line matches " + regex);
        }
        return Double.parseDouble(matcher.group(1));
    }

    @Override
    public void close() {
        process.close();
    }
}
