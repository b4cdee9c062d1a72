package dev.rafthttp.bench;

import dev.rafthttp.testkit.Command;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds out from the outside, with OpenSSL, which ports of a benchmark use mutual TLS. */
public final class TlsPorts {
    private static final Pattern LISTENER = Pattern.compile(":(\\d+) .*pid=(\\d+),");

    private TlsPorts() {}

    /** Counts the listening ports of this process's descendants that request a client certificate. */
    public static long count() {
        Set<Long> pids =
                ProcessHandle.current().descendants().map(ProcessHandle::pid).collect(Collectors.toSet());
        return LISTENER.matcher(Command.of("ss", "-Hltnp").check())
                .results()
                .filter(listener -> pids.contains(Long.parseLong(listener.group(2))))
                .filter(listener -> handshake(listener.group(1)).contains("CertificateRequest"))
                .count();
    }

    private static String handshake(String port) {
        return Command.of(
                        "sh",
                        "-c",
                        "openssl s_client -msg -connect 127.0.0.1:" + port + " </dev/null | grep -a Handshake")
                .run()
                .output();
    }
}
