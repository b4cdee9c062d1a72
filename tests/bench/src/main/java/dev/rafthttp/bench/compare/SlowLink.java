package dev.rafthttp.bench.compare;

import dev.rafthttp.testkit.Command;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a program in a private network namespace whose loopback interface is limited to 100 Mbit/s, shared by both
 * directions.
 */
final class SlowLink {
    private static final String SCRIPT = "PATH=$PATH:/usr/sbin:/sbin && ip link set lo mtu 1500 up"
            + " && tc qdisc add dev lo root tbf rate 100mbit burst 32kb latency 100ms && exec \"$@\"";

    private SlowLink() {}

    static List<String> around(List<String> command) {
        List<String> whole = new ArrayList<>(List.of("unshare", "--net", "--map-root-user", "sh", "-c", SCRIPT, "sh"));
        whole.addAll(command);
        return whole;
    }

    /** Fails if the system cannot create the link. */
    static void check() {
        // Use a shell so that a missing unshare command yields an exit status instead of an exception.
        List<String> trial = new ArrayList<>(List.of("sh", "-c", "\"$@\"", "sh"));
        trial.addAll(around(List.of("true")));
        Command.Result result = Command.of(trial).run();
        if (result.status() != 0) {
            throw new IllegalStateException(
                    "cannot create the 100 Mbit/s link, which requires unshare, ip, tc and permission to create namespaces: "
                            + result.output().strip());
        }
    }
}
