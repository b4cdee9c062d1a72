package dev.rafthttp.kvstore.node;

import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.Logs;
import dev.rafthttp.kvstore.command.StopSignal;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code rafthttp node}: runs one member in a process of its own. */
@Command(
        name = "node",
        description = "Runs one member of a replicated key-value store, which reaches its peers through its sidecar.",
        exitCodeList = {
            Commands.EXIT_0,
            "1:the member cannot run: the sidecar belongs to another member, or the disk or port cannot be used",
            Commands.EXIT_2,
            "3:the member was removed from the cluster: do not start it again"
        })
@Examples("""
        rafthttp node --name a --initial-cluster a=http://127.0.0.1:2380,b=http://127.0.0.1:2390 \\
            --node http://127.0.0.1:2381 --data-dir a --listen-kv http://127.0.0.1:8001 \\
            --kv-urls a=http://127.0.0.1:8001,b=http://127.0.0.1:8002
        """)
public final class NodeCommand implements Callable<Integer> {
    private final ValidationErrors errors;
    private final StopSignal stop;

    @Mixin
    private NodeFlags flags;

    /** @param errors the errors in the options that were found so far */
    public NodeCommand(ValidationErrors errors, StopSignal stop) {
        this.errors = errors;
        this.stop = stop;
    }

    @Override
    public Integer call() {
        Logs logs = flags.log.check(errors);
        LogNames names = new LogNames();
        NodeOptions options = new NodeChecks(flags, errors, names).conclude();
        logs.apply(names);
        try (NodeProcess process = new NodeProcess(options, stop)) {
            process.start();
            stop.await();
            process.failure().ifPresent(why -> {
                throw why;
            });
            return 0;
        }
    }
}
