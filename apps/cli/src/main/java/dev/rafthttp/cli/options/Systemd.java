package dev.rafthttp.cli.options;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells systemd that a service of {@code Type=notify} is ready. */
final class Systemd {
    private static final Logger LOG = LoggerFactory.getLogger(Systemd.class);

    private Systemd() {}

    /**
     * Does nothing unless systemd waits for it. Its socket takes datagrams, which Java cannot send to a Unix socket. So
     * systemd's own program sends them, and the unit needs {@code NotifyAccess=all}.
     */
    static void notifyReady() throws InterruptedException {
        if (System.getenv().getOrDefault("NOTIFY_SOCKET", "").isEmpty()) {
            return;
        }
        try {
            int status = new ProcessBuilder("systemd-notify", "--ready")
                    .inheritIO()
                    .start()
                    .waitFor();
            if (status != 0) {
                throw new IOException("systemd-notify ended with status " + status);
            }
        } catch (IOException e) {
            LOG.warn("systemd was not told that the command is ready: {}", e.getMessage());
        }
    }
}
