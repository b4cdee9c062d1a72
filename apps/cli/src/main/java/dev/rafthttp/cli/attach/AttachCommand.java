package dev.rafthttp.cli.attach;

import com.google.gson.JsonObject;
import dev.rafthttp.admin.client.TrustedCa;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.SidecarAddress;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.tap.TapClient;
import dev.rafthttp.cli.tap.TapSource;
import dev.rafthttp.session.Hello;
import dev.rafthttp.sidecarclient.internal.Endpoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code rafthttp attach}: acts as a sidecar's node, with JSON lines on standard input and output. */
@Command(
        name = "attach",
        description = "Act as the node of a running sidecar, and replace its current node. Expects one JSON message"
                + " per line: a Raft message or a membership, with decimal IDs. Stops reading at a line that is too"
                + " long to parse in half of the heap. A MsgSnap or a membership delays the next line"
                + " until its result arrives. Each output line is an object with one key: welcome, message, snapshot"
                + " (up to 16 MiB), result, loss, draining or goodbye.",
        exitCodeList = {
            "0:The input ended, or the command was stopped",
            "1:The sidecar is unreachable or ended the session",
            Commands.EXIT_2,
            "3:An input line was invalid or rejected, or a snapshot failed"
        })
@Examples("""
        # Print the messages for this member.
        rafthttp attach --node http://127.0.0.1:2391 --keep-open </dev/null | jq '.message // empty'
        # Send a message to member 2.
        echo '{"type":"MsgHeartbeat","to":"2","term":"7"}' | rafthttp attach
        # Add member 3 to the peers in the sidecar's options.
        echo '{"membership":{"members":[{"id":"3","urls":["http://127.0.0.1:2400"]}]}}' | rafthttp attach
        """)
public final class AttachCommand implements Callable<Integer> {
    private static final int EXIT_REJECTED = 3;

    private final InputStream in;
    private final PrintStream out;
    private final PrintStream err;
    private final CountDownLatch stop;

    @Mixin
    private final LogOptions log = new LogOptions();

    @Mixin
    private final TapSource source = new TapSource();

    @Option(names = "--keep-open", fallbackValue = "true", description = "Stay attached after the end of the input.")
    private boolean keepOpen;

    /** @param stop counted down to stop the command */
    public AttachCommand(InputStream in, PrintStream out, PrintStream err, CountDownLatch stop) {
        this.in = in;
        this.out = out;
        this.err = err;
        this.stop = stop;
    }

    @Override
    public Integer call() throws InterruptedException {
        log.apply();
        try {
            return new JsonNode(endpoint(), hello(), out, err).run(in, keepOpen, stop) ? 0 : EXIT_REJECTED;
        } catch (IOException e) {
            throw new CannotRunException("session with " + source.url() + " ended: " + e.getMessage(), e);
        }
    }

    private Endpoint endpoint() {
        URI url = source.url();
        Optional<TrustedCa> trusted =
                source.trustedCa().filter(ca -> url.getScheme().equals("https"));
        return new Endpoint(
                url.getScheme().equals(SidecarAddress.UNIX) ? URI.create("unix:" + url.getRawPath()) : url,
                source.token().isPresent() ? source.token().get()::get : null,
                trusted.isPresent() ? trusted.get()::reload : null);
    }

    private Hello hello() throws InterruptedException {
        try (TapClient client = source.connect(true)) {
            JsonObject status = client.status();
            if (!status.has("member")) {
                throw new CannotRunException("cannot attach to " + source.url() + ": it is a relay, not a sidecar");
            }
            return Hello.newBuilder()
                    .setMember(Long.parseUnsignedLong(status.get("member").getAsString(), 16))
                    .setCluster(Long.parseUnsignedLong(status.get("cluster").getAsString(), 16))
                    .build();
        }
    }
}
