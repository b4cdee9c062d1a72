package dev.rafthttp.bench;

import dev.rafthttp.bench.attack.Attack;
import dev.rafthttp.bench.attack.Victim;
import dev.rafthttp.bench.measure.Lines;
import java.io.PrintWriter;
import java.net.URI;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The process that attacks, for {@link Attacks}. It begins at the first byte of its standard input, and never ends. */
@Command(name = "attack", description = "attacks a running sidecar until it is killed", hidden = true)
final class AttackOne implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "ATTACK", description = "${COMPLETION-CANDIDATES}")
    private Attack attack;

    @Parameters(index = "1", paramLabel = "PEER-URL", description = "where its peers reach the sidecar")
    private URI peers;

    @Parameters(index = "2", paramLabel = "NODE-URL", description = "where its node reaches the sidecar")
    private URI node;

    @Override
    public Integer call() throws Exception {
        PrintWriter out = spec.commandLine().getOut();
        Attack.Attacker attacker = attack.on(new Victim(peers, node));
        out.println(Lines.READY);
        out.flush();
        if (System.in.read() >= 0) {
            attacker.run();
        }
        return 0;
    }
}
