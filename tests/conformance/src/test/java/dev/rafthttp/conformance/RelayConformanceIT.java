package dev.rafthttp.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Jvm;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The relay passes all cases that apply to it. */
class RelayConformanceIT {
    @Test
    void shouldPassWhenItStandsBeforeAMember() {
        SuiteRun command = SuiteRun.run(
                List.of("--patience=10"),
                Jvm.rafthttp(List.of(
                                "relay",
                                "--initial-cluster={initial-cluster}",
                                "--initial-cluster-token={token}",
                                "--targets={targets}",
                                "--listen-node={node-url}",
                                "--state-dir={dir}/state"))
                        .words());

        assertThat(command.status()).as(command.output()).isZero();
        assertThat(command.output()).contains("PASSED   msgapp.corrupt", "PASSED   msgapp.entries");
    }
}
