package dev.rafthttp.cli.decode;

import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Converters;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.OptionException;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.zstd.ZstdCompression;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.eclipse.jetty.util.StringUtil;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code rafthttp decode}: prints the messages in a captured stream or snapshot. */
@Command(
        name = "decode",
        description = "Print the messages in a captured stream or snapshot. Each line shows the offset, sender,"
                + " recipient, type, term, index, entries, bytes and commit index.",
        exitCodeList = {"0:Success", "1:The file is unreadable or corrupt", Commands.EXIT_2})
@Examples("""
        rafthttp decode --stream message body.bin
        rafthttp decode --stream msgappv2 --response response.bin request.bin
        """)
public final class DecodeCommand implements Callable<Integer> {
    private static final String STREAM = "--stream";
    private static final String MSGAPP = "msgappv2";
    private static final String MESSAGE = "message";
    private static final String SNAPSHOT = "snapshot";
    private static final String EXTENSIONS = "--extensions";
    private static final String RESPONSE = "--response";
    private static final String ZSTD = "zstd";
    private static final String GROUPS = "groups";

    /** The names of the protocol extensions that wrap frames in blocks. */
    private static final List<String> BLOCK_TOKENS = List.of("crc32c", "crc32c-optional", ZSTD);

    private static final List<String> TOKENS = Stream.concat(
                    BLOCK_TOKENS.stream(), Stream.of("full-acks", "quiet", GROUPS, "none"))
            .toList();

    private static final String STANDARD_INPUT = "-";

    private final InputStream in;
    private final PrintStream out;
    private final PrintStream err;

    @Mixin
    private final LogOptions log = new LogOptions();

    @Option(
            names = STREAM,
            paramLabel = "FORMAT",
            required = true,
            description = "Format of the body: msgappv2, message or snapshot. Required.")
    private String stream = "";

    @Option(
            names = "--local",
            paramLabel = "HEX",
            description = "ID of the receiving member. Compact frames do not include this ID.")
    private @Nullable MemberId local;

    @Option(
            names = "--remote",
            paramLabel = "HEX",
            description = "ID of the sending member. Compact frames do not include this ID.")
    private @Nullable MemberId remote;

    @Option(
            names = EXTENSIONS,
            paramLabel = "LIST",
            description = "Value of the X-Rafthttp-Extensions response header, such as crc32c,zstd.")
    private @Nullable String extensions;

    @Option(
            names = RESPONSE,
            paramLabel = "FILE",
            description = "Path to the captured HTTP response, as an alternative to --extensions.")
    private @Nullable String response;

    @Option(names = "--json", fallbackValue = "true", description = "Print complete messages as JSON, one per line.")
    private boolean json;

    @Parameters(
            paramLabel = "FILE",
            description = "Captured HTTP body or one direction of an HTTP connection. Use - for standard input.")
    private String capture = "";

    public DecodeCommand(InputStream in, PrintStream out, PrintStream err) {
        this.in = in;
        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        log.apply();
        long reader = local == null ? 0 : local.value();
        long writer = remote == null ? 0 : remote.value();
        if (!List.of(MSGAPP, MESSAGE, SNAPSHOT).contains(stream)) {
            throw OptionException.invalid(STREAM, stream, "msgappv2, message or snapshot");
        }
        List<String> configured = configuredExtensions();
        PrintWriter text = new PrintWriter(out, false, StandardCharsets.UTF_8);
        try (InputStream file = open(capture)) {
            HttpCapture body = new HttpCapture(file);
            if (!body.nextStream()) {
                throw new IOException("no stream or snapshot found in the capture");
            }
            try (CaptureDecoder decoder = decoder(body, configured, new FramePrinter(text, json, writer, reader))) {
                for (ByteBuffer bytes = body.read(); bytes != null; bytes = body.read()) {
                    decoder.decode(bytes);
                    if (text.checkError()) {
                        // Standard output was closed, for example by "| head".
                        return 0;
                    }
                }
                decoder.end();
            }
            return 0;
        } catch (IOException | CorruptFrameException | FrameTooLargeException e) {
            text.flush();
            err.println("rafthttp decode: cannot decode " + capture + ": " + Converters.reason(e));
            return 1;
        } finally {
            text.flush();
        }
    }

    private List<String> configuredExtensions() {
        if (extensions == null && response == null) {
            return List.of();
        }
        if (SNAPSHOT.equals(stream)) {
            throw OptionException.because(STREAM, stream, "cannot be combined with " + EXTENSIONS + " or " + RESPONSE);
        }
        if (extensions == null) {
            return readNegotiatedExtensions(String.valueOf(response));
        }
        if (response != null) {
            throw OptionException.because(RESPONSE, response, "cannot be combined with " + EXTENSIONS);
        }
        List<String> tokens = List.of(StringUtil.csvSplit(extensions.toLowerCase(Locale.ROOT)));
        if (!TOKENS.containsAll(tokens)) {
            throw OptionException.invalid(EXTENSIONS, extensions, "one or more of " + String.join(", ", TOKENS));
        }
        return tokens;
    }

    private List<String> readNegotiatedExtensions(String name) {

        try (InputStream file = Files.newInputStream(Path.of(name))) {
            HttpCapture http = new HttpCapture(file);
            if (http.isResponse()) {
                while (http.nextStream()) {
                    if (!http.extensions().isEmpty()) {
                        return http.extensions();
                    }
                }
                return List.of();
            }
            throw OptionException.because(RESPONSE, name, "file does not start with an HTTP response");
        } catch (IOException | InvalidPathException e) {
            throw OptionException.because(RESPONSE, name, "cannot read file: " + Converters.reason(e));
        }
    }

    private CaptureDecoder decoder(HttpCapture body, List<String> selected, FramePrinter printer) throws IOException {
        if (SNAPSHOT.equals(stream)) {
            return CaptureDecoder.ofSnapshot(printer);
        }
        if (extensions == null && response == null && !Collections.disjoint(body.extensions(), BLOCK_TOKENS)) {
            throw new IOException("the capture does not include the negotiated extensions; specify " + RESPONSE + " or "
                    + EXTENSIONS);
        }
        List<String> tokens = new ArrayList<>(selected);
        if (body.extensions().contains(GROUPS)) {
            // The groups extension only adds frame types, so it is safe to enable it whenever the request offered it.
            tokens.add(GROUPS);
        }
        StreamType type = MSGAPP.equals(stream) ? StreamType.MSGAPP : StreamType.MESSAGE;
        return CaptureDecoder.ofStream(type, printer.from(), printer.to(), tokens, compression(tokens), printer);
    }

    private static Optional<Compression> compression(List<String> tokens) throws IOException {
        try {
            return tokens.contains(ZSTD) ? Optional.of(new ZstdCompression()) : Optional.empty();
        } catch (IllegalStateException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private InputStream open(String name) throws IOException {
        return name.equals(STANDARD_INPUT) ? in : Files.newInputStream(Path.of(name));
    }
}
