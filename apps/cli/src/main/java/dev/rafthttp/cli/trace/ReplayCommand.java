package dev.rafthttp.cli.trace;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.cli.tap.AccessOptions;
import dev.rafthttp.cli.tap.TapSource;
import dev.rafthttp.internal.util.PeerUrls;
import dev.rafthttp.sidecarclient.protocol.SidecarHttp;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code rafthttp trace replay}: sends the messages of a trace again. */
@Command(
        name = "replay",
        description = "Sends the messages of a trace again, with the times between them: to a sidecar what its node has"
                + " sent, or to a node what was sent to it.",
        exitCodeList = {
            "0:all was sent, or the command was told to stop",
            "1:a file cannot be read, or --to cannot be reached or refuses the messages",
            Commands.EXIT_2
        })
@Examples("""
        rafthttp trace replay --to http://127.0.0.1:2381 trace.gz
        """)
public final class ReplayCommand implements Callable<Integer> {
    private static final String TO = "--to";
    private static final String MEMBER_ID = "--member-id";
    private static final String EXPECTED_NODE = HttpUrl.EXPECTED_OF_PEER + "/PATH, a node's --callback-url";

    private final ValidationErrors errors;
    private final PrintStream out;
    private final PrintStream err;
    private final CountDownLatch stop;

    @Mixin
    private LogOptions log;

    @Mixin
    private AccessOptions access;

    @Option(
            names = TO,
            paramLabel = "URL",
            description = "the --listen-node of a sidecar; or with " + MEMBER_ID + " the --callback-url of a node")
    private @Nullable String to;

    @Option(
            names = MEMBER_ID,
            paramLabel = "HEX",
            description = "the member whose node is at " + TO + " (default: a sidecar is there)")
    private @Nullable String memberId;

    @Option(names = "--fast", description = "send as fast as the messages are taken, without the times between them")
    private boolean fast;

    @Parameters(paramLabel = "FILE", arity = "0..*", description = TraceFiles.DESCRIPTION)
    private List<String> files = List.of();

    /**
     * @param errors the errors found so far
     * @param stop ends the command when it reaches 0
     */
    public ReplayCommand(ValidationErrors errors, PrintStream out, PrintStream err, CountDownLatch stop) {
        this.errors = errors;
        this.out = out;
        this.err = err;
        this.stop = stop;
    }

    @Override
    public Integer call() throws InterruptedException {
        log.check(errors).apply(new LogNames());
        TraceFiles traces = TraceFiles.of(files, errors);
        Optional<MemberId> member = Values.memberId(MEMBER_ID, memberId, errors);
        if (to == null) {
            errors.missing(TO, "the URL of a sidecar or node");
        }
        Optional<URI> url = memberId == null
                ? TapSource.address(TO, to, errors)
                : Values.parse(TO, to, ReplayCommand::node, EXPECTED_NODE, errors);
        Optional<TokenFile> token = access.token(errors);
        Optional<TrustedCa> trusted = access.trusted(errors);
        errors.throwIfAny();
        try (SidecarHttp http = new SidecarHttp(root(url.orElseThrow()), token, trusted)) {
            http.start();
            Replay replay = new Replay(target(http, url.orElseThrow(), member), fast, err, stop);
            traces.read(replay);
            replay.flush();
            out.println(replay);
            return 0;
        } catch (IOException e) {
            err.println("rafthttp trace replay: " + e.getMessage());
            return 1;
        }
    }

    private ReplayTarget target(SidecarHttp http, URI url, Optional<MemberId> member)
            throws IOException, InterruptedException {
        if (member.isPresent()) {
            return ReplayTarget.node(http, path(url), member.get());
        }
        try {
            return ReplayTarget.sidecar(http);
        } catch (IOException e) {
            throw new IOException(TO + " " + url + ": " + e.getMessage(), e);
        }
    }

    private static URI node(String text) {
        URI url = PeerUrls.withLowerCaseScheme(URI.create(text));
        HttpUrl.parsePeer(root(url).toString());
        return url;
    }

    /** The URL without its path; a Unix socket's as it is. */
    private static URI root(URI url) {
        return url.getRawAuthority() == null ? url : URI.create(url.getScheme() + "://" + url.getRawAuthority());
    }

    private static String path(URI url) {
        String query = url.getRawQuery() == null ? "" : "?" + url.getRawQuery();
        return (url.getRawPath().isEmpty() ? "/" : url.getRawPath()) + query;
    }
}
