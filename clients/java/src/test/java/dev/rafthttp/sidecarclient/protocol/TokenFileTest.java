package dev.rafthttp.sidecarclient.protocol;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class TokenFileTest {
    @Test
    void shouldNameTheLimitWhenTheFileHasNoEnd() {
        assertThatThrownBy(() -> TokenFile.read(Path.of("/dev/zero"))).hasMessage("it has more than 8192 bytes");
    }
}
