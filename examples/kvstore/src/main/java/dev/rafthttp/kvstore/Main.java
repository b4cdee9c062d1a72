package dev.rafthttp.kvstore;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.CompletionCommand;
import dev.rafthttp.cli.options.Shutdown;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.server.ListeningTransport;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.demo.DemoCommand;
import dev.rafthttp.kvstore.kv.TransportFactory;
import dev.rafthttp.kvstore.node.NodeCommand;
import dev.rafthttp.spi.TransportListener;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

/** Runs {@code rafthttp demo} and {@code node}; also {@code completion}, because only this module sees all commands. */
public final class Main {

    private Main() {}

    public static void main(String[] args) {
        StopSignal stop = new StopSignal();
        CompletableFuture<Integer> status = new CompletableFuture<>();
        Shutdown.onSignal(stop::raise, status);
        status.complete(run(args, Main::overHttp, System.getenv(), System.out, System.err, stop));
        System.exit(status.join());
    }

    /** Runs a command line until it ends. Returns the exit status. */
    static int run(
            String[] args,
            TransportFactory transports,
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            StopSignal stop) {
        return Commands.run(
                args,
                environment,
                out,
                err,
                errors -> List.of(
                        new DemoCommand(transports, errors, out, stop),
                        new NodeCommand(errors, stop),
                        new CompletionCommand(errors, out, allCommands(transports, errors, out, err, stop))));
    }

    /** The commands of both modules, to read their options. */
    static List<Object> allCommands(
            TransportFactory transports, ValidationErrors errors, PrintStream out, PrintStream err, StopSignal stop) {
        List<Object> all = new ArrayList<>(dev.rafthttp.cli.Main.commands(errors, out, err, new CountDownLatch(0)));
        all.addAll(List.of(new DemoCommand(transports, errors, out, stop), new NodeCommand(errors, stop)));
        return all;
    }

    private static RaftTransport overHttp(
            TransportConfig config, RaftCallback callback, List<TransportListener> listeners, int port) {
        return ListeningTransport.builder(config, callback)
                .listeners(listeners)
                .listen("127.0.0.1", port)
                .build();
    }
}
