package dev.rafthttp.internal.jetty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.rafthttp.testkit.LogLines;
import org.eclipse.jetty.util.Jetty;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JettyVersionTest {
    @Test
    void shouldTreatBundledJettyVersionAsTested() {
        assertThat(JettyVersion.support(Jetty.VERSION)).isEqualTo(JettyVersion.Support.TESTED);
    }

    @Test
    void shouldAcceptNewerPatchReleaseWithOneWarning() {
        try (LogLines log = LogLines.of(JettyVersion.class)) {
            JettyVersion.check("12.1.999");
            JettyVersion.check("12.1.999-SNAPSHOT");

            assertThat(log.warnings()).singleElement().asString().startsWith("Jetty 12.1.999 is newer");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"12.1.4", "12.1.z-SNAPSHOT", "unknown"})
    void shouldAcceptSupportedOrUnknownVersion(String version) {
        assertThatNoException().isThrownBy(() -> JettyVersion.check(version));
    }

    @ParameterizedTest
    @ValueSource(strings = {"9.4.57.v20241219", "11.0.25", "12.0.41", "12.0.z-SNAPSHOT", "12.1.3", "13.0.0"})
    void shouldRejectUnsupportedVersion(String version) {
        assertThatIllegalStateException()
                .isThrownBy(() -> JettyVersion.check(version))
                .withMessageContainingAll("needs Jetty 12.1.4", "found Jetty " + version, "jetty.version");
    }
}
