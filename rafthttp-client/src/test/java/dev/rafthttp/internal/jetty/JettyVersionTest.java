package dev.rafthttp.internal.jetty;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JettyVersionTest {
    @ParameterizedTest
    @ValueSource(strings = {"12.1.4", "12.1.15", "12.1.20-SNAPSHOT", "12.1.z-SNAPSHOT", "unknown"})
    void shouldAcceptWhatIsSupportedOrNotKnown(String version) {
        assertThatNoException().isThrownBy(() -> JettyVersion.check(version));
    }

    @ParameterizedTest
    @ValueSource(strings = {"9.4.57.v20241219", "11.0.25", "12.0.41", "12.0.z-SNAPSHOT", "12.1.3", "13.0.0"})
    void shouldNameBothVersionsAndTheFixWhenJettyIsNotSupported(String version) {
        assertThatIllegalStateException()
                .isThrownBy(() -> JettyVersion.check(version))
                .withMessageContainingAll("needs Jetty 12.1.4", "found Jetty " + version, "jetty.version");
    }
}
