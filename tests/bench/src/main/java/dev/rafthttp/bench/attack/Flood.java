package dev.rafthttp.bench.attack;

import dev.rafthttp.bench.attack.Attack.Attacker;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;

/** Sends a request again and again, from some threads. Each waits for its response, or for the end of its connection. */
final class Flood implements Attacker {
    private final URI url;
    private final int threads;
    private final byte[] request;
    private final byte[] more;

    /** @param more sent behind the request without end; nothing: the request is whole */
    Flood(URI url, int threads, byte[] request, byte[] more) {
        this.url = url;
        this.threads = threads;
        this.request = request;
        this.more = more;
    }

    @Override
    public void run() throws InterruptedException {
        Thread[] all = new Thread[threads];
        for (int i = 0; i < threads; i++) {
            all[i] = new Thread(this::repeat, "flood-" + i);
            all[i].setDaemon(true);
            all[i].start();
        }
        try {
            for (Thread each : all) {
                each.join();
            }
        } finally {
            for (Thread each : all) {
                each.interrupt();
            }
        }
    }

    private void repeat() {
        while (!Thread.currentThread().isInterrupted()) {
            try (Socket socket = new Socket(url.getHost(), url.getPort())) {
                OutputStream out = socket.getOutputStream();
                out.write(request);
                while (more.length > 0) {
                    out.write(more);
                }
                socket.getInputStream().transferTo(OutputStream.nullOutputStream());
            } catch (IOException refused) {
                // The next one may be taken.
            }
        }
    }
}
