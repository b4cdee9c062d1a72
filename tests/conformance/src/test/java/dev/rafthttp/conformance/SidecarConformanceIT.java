package dev.rafthttp.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Jvm;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sidecar passes all cases that apply to it. */
class SidecarConformanceIT {
    @ParameterizedTest
    @ValueSource(strings = {"push", "etcd"})
    void shouldPassWhenPeersSpeakTheDialect(String dialect) {
        SuiteRun command = SuiteRun.run(
                List.of("--patience=10", "--dialect", dialect),
                Jvm.rafthttp(List.of(
                                "sidecar",
                                "--member-id={member}",
                                "--cluster-id={cluster}",
                                "--peer={member}={url}",
                                "--peer={peer}={peer-url}",
                                "--peer={other}={other-url}",
                                "--peer-dialect=" + dialect,
                                "--peer-compression=zstd",
                                "--listen-node={node-url}",
                                "--snapshot-dir={dir}/snapshots",
                                "--state-dir={dir}/state"))
                        .words());

        assertThat(command.status()).as(command.output()).isZero();
        assertThat(command.output()).contains("PASSED   capture.3.7-msgappv2-random", "PASSED   removed.post");
        assertThat(command.output()).doesNotContain("does not offer");
    }
}
