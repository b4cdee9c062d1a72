package dev.rafthttp.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The relay passes all cases that apply to it. */
class RelayConformanceTest {
    @Test
    void shouldPassWhenItStandsBeforeAMember() {
        Command command = Command.run(
                List.of("--patience=10"),
                Command.java(
                        "dev.rafthttp.cli.Main",
                        "relay",
                        "--initial-cluster={initial-cluster}",
                        "--initial-cluster-token={token}",
                        "--targets={targets}",
                        "--listen-node={node-url}",
                        "--state-dir={dir}/state"));

        assertThat(command.status()).as(command.output()).isZero();
        assertThat(command.output()).contains("PASSED   msgapp.corrupt", "PASSED   msgapp.entries");
    }
}
