package dev.rafthttp.cli;

import static dev.rafthttp.fixture.TestCa.certFile;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.FreeUrls;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a FIFO in place of a file cannot block a start. Requires {@code mkfifo}. */
class FifoIT {
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    private Path directory;

    /**
     * Runs a command, replacing each {@code $FREE} with a distinct free URL. The command is stopped as soon as it
     * starts.
     */
    private int run(String command) {
        String[] args = Stream.of(command.replace("$DIR", directory.toString()).split(" +", -1))
                .map(word -> word.replace("$FREE", FreeUrls.next().toString()))
                .toArray(String[]::new);
        return Main.run(
                args, Map.of(), System.out, new PrintStream(err, true, StandardCharsets.UTF_8), new CountDownLatch(0));
    }

    private String error() {
        return err.toString(StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--node-token-file=$FIFO",
                "--config-file=$FIFO",
                "--node-key-file=$FIFO --node-cert-file=$CERT --listen-node=https://127.0.0.1:1",
                "--peer-trusted-ca-file=$FIFO",
                "--peer-crl-file=$FIFO",
                "--peer-key-file=$FIFO --peer-cert-file=$CERT"
            })
    void shouldRejectFifoWithoutBlocking(String options) throws Exception {
        Path cert = certFile(new TestCa("ca").mutual(directory, "a", "127.0.0.1"));
        String expanded = options.replace("$FIFO", fifo("fifo").toString()).replace("$CERT", cert.toString());

        assertThat(run("sidecar --name=a --initial-cluster=a=$FREE,b=https://127.0.0.1:2 " + expanded))
                .isEqualTo(2);

        assertThat(error()).contains(options.substring(0, options.indexOf('=')), "not a regular file");
    }

    @Test
    void shouldRejectFifoInStateDirectory() throws Exception {
        fifo("members.json");

        assertThat(run("relay --initial-cluster=a=$FREE --targets=a=$FREE --listen-node=$FREE"
                        + " --snapshot-dir=$DIR --state-dir=$DIR"))
                .isOne();

        assertThat(error()).contains("members.json", "not a regular file");
    }

    private Path fifo(String name) throws IOException, InterruptedException {
        Path fifo = directory.resolve(name);
        assertThat(new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor())
                .isZero();
        return fifo;
    }
}
