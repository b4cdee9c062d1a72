package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyLimitTest {
    @ParameterizedTest
    @CsvSource({
        "'AES/GCM/NoPadding KeyUpdate 2^37, ChaCha20-Poly1305 KeyUpdate 2^37', 137438953472",
        "'AES/GCM/NoPadding KeyUpdate 2^37, ChaCha20-Poly1305 keyupdate  1000', 1000",
        "AES/GCM/NoPadding KeyUpdate 2^64, 4611686018427387904",
        "'', 9223372036854775807"
    })
    void shouldParseLowestLimitFromSecurityProperty(String property, long bytes) {
        assertThat(KeyLimit.parse(property)).isEqualTo(bytes);
    }
}
