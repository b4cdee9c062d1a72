package dev.rafthttp.relay.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WireTypesTest {
    @ParameterizedTest(name = "{2}")
    @CsvSource({
        "2200, true, the term as bytes",
        "0a00, true, the type as bytes",
        "3a021200, true, the term of an entry as bytes",
        "3a050d00000000, true, the type of an entry as four bytes",
        "4a020801, true, the data of a snapshot as a number",
        "4a0412021200, true, the index of a snapshot as bytes",
        "4a0612040a022a00, true, auto_leave as bytes",
        "72022200, true, the term of a response as bytes",
        "08030863, true, a known type and then a new one",
        "08630803, true, a new type and then a known one",
        "08037001, true, a number for the responses of a MsgApp",
        "08057001, false, the priority in a vote of raft-rs",
        "0803720408057001, true, the same vote within a MsgApp",
        "0863, false, a new type",
        "08032007, false, nothing unknown",
        "3a020863, false, an entry of a new type",
        "7801, false, a new field",
        "3a022a00, false, a new field of an entry",
    })
    void shouldDetectOnlyFieldsUndecodableByEtcd(String hex, boolean expected, String description) throws IOException {
        assertThat(WireTypes.hasMismatch(Message.parseFrom(HexFormat.of().parseHex(hex))))
                .as(description)
                .isEqualTo(expected);
    }
}
