package dev.rafthttp.cli.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Durations;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.admin.config.PeerEncoding;
import dev.rafthttp.admin.config.PeerTimeout;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.spi.Compression;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

class NetworkOptionsTest {
    private final ValidationErrors errors = new ValidationErrors();

    private Map<PeerTimeout, Duration> timeouts(String... arguments) {
        NetworkOptions options = CommandLine.populateCommand(new NetworkOptions(), arguments);
        options.forwardProxy(errors);
        options.encoding(errors);
        return options.timeouts(errors);
    }

    private static List<OptionSpec> timeOptions() {
        return new CommandLine(new NetworkOptions())
                .getCommandSpec().options().stream()
                        .filter(option -> option.paramLabel().equals("TIME"))
                        .toList();
    }

    @Test
    void shouldHaveAnOptionWhenTheTransportHasATimeout() {
        assertThat(Stream.of(TransportConfig.class.getRecordComponents())
                        .filter(part -> part.getType() == Duration.class)
                        .map(RecordComponent::getName)
                        // --shutdown-grace, --slow-delay, and the sidecar's --peer-heartbeat-coalescing
                        .filter(name -> !List.of("closeTimeout", "slowDelay", "heartbeatCoalescing")
                                .contains(name)))
                .hasSameSizeAs(timeOptions());
    }

    @Test
    void shouldSetItsOwnTimeoutAndNameItsDefaultWhenAnOptionIsGiven() {

        for (OptionSpec option : timeOptions()) {
            String usual = option.description()[0].replaceAll(".*\\(default (.*)\\)", "$1");
            Duration other = Durations.read("", usual, errors).orElseThrow().plusMillis(1);

            Map<PeerTimeout, Duration> given = timeouts(option.longestName() + "=" + other.toMillis() + "ms");
            TransportConfig config = Limits.OF_JVM
                    .withTimeouts(given)
                    .applyTo(TransportConfig.builder(new MemberId(1), new ClusterId(1)))
                    .build();

            assertThat(given).hasSize(1);
            for (PeerTimeout each : PeerTimeout.values()) {
                assertThat(each.of(config))
                        .as("%s with %s", each, option.longestName())
                        .isEqualTo(each.in(Map.of()).plusMillis(given.containsKey(each) ? 1 : 0));
            }
        }
        assertThat(errors.isEmpty()).isTrue();
    }

    @Test
    void shouldConfigureTheTransportWhenCompressionAndChecksumsAreGiven() {
        NetworkOptions options =
                CommandLine.populateCommand(new NetworkOptions(), "--peer-compression=zstd", "--peer-checksums=off");

        TransportConfig config = Limits.OF_JVM
                .withEncoding(options.encoding(errors))
                .applyTo(TransportConfig.builder(new MemberId(1), new ClusterId(1)))
                .build();

        assertThat(config.compression().map(Compression::name)).contains("zstd");
        assertThat(config.checksums()).isEqualTo(Checksums.OFF);
        assertThat(new NetworkOptions().encoding(errors)).isEqualTo(PeerEncoding.DEFAULT);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
 --peer-dial-timeout | 5 | a number with a unit, ms, s or m, from 1ms to 3600s
 --peer-stream-timeout | 999ms | at least 1000ms, which is twice --peer-link-heartbeat-interval
 --peer-unreachable-timeout | 900ms | at least 1000ms, which is twice --peer-idle-ack-interval
 --peer-link-heartbeat-interval | 3s | at most 2500ms, which is half of --peer-stream-timeout
 --peer-ack-interval | 1s | at most 500ms, which is --peer-idle-ack-interval
 --peer-max-redial-pause | 10ms | at least 50ms, which is --peer-min-redial-pause
 --peer-compression | gzip | zstd or none
 --peer-checksums | true | auto, on or off
 --peer-proxy-url | https://proxy:3128 | http://HOST:PORT; its scheme is not http
 """)
    void shouldNameOptionValueAndLimitWhenAValueIsWrong(String option, String value, String expected) {
        timeouts(option + "=" + value);

        assertThatThrownBy(errors::throwIfAny)
                .hasMessageContaining(option + " \"" + value + "\": expected " + expected);
    }
}
