package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.testkit.LogLines;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoopbackCheckIT {
    @ParameterizedTest
    @CsvSource(textBlock = """
            # listen,                      advertised,     peer's addresses,    warnings
            127.0.1.1:2380,                127.0.1.1:2380, 192.0.2.2,           1
            localhost:2380,                localhost:2380, 2001:db8::2,         1
            127.0.0.1:2380 [::1]:2380,     [::1]:2380,     192.0.2.2,           1
            127.0.0.1:2380,                192.0.2.1:2380, 192.0.2.2,           1
            127.0.0.1:2380,                127.0.0.1:2380, 127.0.0.2,           0
            127.0.0.1:2380,                127.0.0.1:2380, 192.0.2.2 ::1,       0
            127.0.0.1:2380,                192.0.2.1:443,  192.0.2.2,           0
            127.0.0.1:2380,                127.0.1.1:443,  192.0.2.2,           0
            127.0.0.1:2380 192.0.2.1:2380, 192.0.2.1:2380, 192.0.2.2,           0
            0.0.0.0:2380,                  127.0.1.1:2380, 192.0.2.2,           0
            """)
    void shouldWarnOnceWhenRemotePeerCannotReachListener(String listen, String advertised, String peer, int warnings) {
        LoopbackCheck check = new LoopbackCheck(new MemberId(1), urls(listen), urls(advertised), Runnable::run);
        List<InetSocketAddress> addresses = Stream.of(peer.split(" "))
                .map(host -> new InetSocketAddress(host, 2380))
                .toList();

        try (LogLines log = LogLines.of(LoopbackCheck.class)) {
            check.accept(addresses);
            check.accept(addresses);

            assertThat(log.warnings()).hasSize(warnings);
        }
    }

    private static List<URI> urls(String authorities) {
        return Stream.of(authorities.split(" "))
                .map(authority -> URI.create("http://" + authority))
                .toList();
    }
}
