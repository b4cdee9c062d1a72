package dev.rafthttp.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterCommandTest {
    @ParameterizedTest
    @CsvSource({
        "--tls, 0, kill-all",
        "--tls --cluster=kv, 0, kill-all",
        "--tls --cluster=kv --cluster=etcd, 2, --tls is not supported for etcd",
        "--tls --node=go, 2, --tls is not supported for kv-go",
        "--tls --differential, 2, --differential cannot be combined with"
    })
    void shouldAcceptTlsOnlyWhenEveryClusterSupportsIt(String options, int status, String expected) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);

        assertThat(Main.run(("--list " + options).split(" "), Checkout.root(), out, out))
                .isEqualTo(status);
        assertThat(output.toString(UTF_8)).contains(expected);
    }
}
