package dev.rafthttp.cli.options;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Readiness notification for systemd services with {@code Type=notify}. */
final class Systemd {
    private static final Logger LOG = LoggerFactory.getLogger(Systemd.class);

    private Systemd() {}

    /**
     * Notifies systemd if {@code NOTIFY_SOCKET} is set. Java does not support Unix datagram sockets, so this runs
     * {@code systemd-notify}, which requires {@code NotifyAccess=all} in the unit.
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
                throw new IOException("systemd-notify exited with status " + status);
            }
        } catch (IOException e) {
            LOG.warn("failed to notify systemd of readiness: {}", e.getMessage());
        }
    }
}
