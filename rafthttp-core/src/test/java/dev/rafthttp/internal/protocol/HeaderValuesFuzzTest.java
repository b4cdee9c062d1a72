package dev.rafthttp.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the parsers for the IDs, versions and URLs in request headers. */
public class HeaderValuesFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 1_000;

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, HeaderValuesFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldRoundTripOrRejectCorpusInput(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        String text = new String(input, StandardCharsets.ISO_8859_1);
        parsed(text, MemberId::parse)
                .ifPresent(id -> assertThat(MemberId.parse(id.toString())).isEqualTo(id));
        parsed(text, ClusterId::parse)
                .ifPresent(id -> assertThat(ClusterId.parse(id.toString())).isEqualTo(id));
        parsed(text, ServerVersion::parse)
                .ifPresent(version ->
                        assertThat(ServerVersion.parse(version.toString())).isEqualTo(version));
        parsed(text, HeaderValuesFuzzTest::urls).ifPresent(urls -> urls.forEach(HeaderValuesFuzzTest::checkUrl));
    }

    private static <T> Optional<T> parsed(String text, Function<String, T> parser) {
        try {
            return Optional.of(parser.apply(text));
        } catch (IllegalArgumentException rejected) {
            assertThat(rejected).hasMessageNotContaining("For input string");
            return Optional.empty();
        }
    }

    /** Parses URLs in the same way as the {@code X-PeerURLs} header. */
    private static List<URI> urls(String text) {
        return PeerUrls.check(Arrays.stream(text.split(",")).map(URI::create).toList());
    }

    private static void checkUrl(URI url) {
        UrlHost host = UrlHost.of(url);
        assertThat(host.name()).isNotEmpty();
        assertThat(host.port()).isBetween(1, 65_535);
        assertThat(url.getScheme()).isIn("http", "https");
        assertThat(url.getRawUserInfo()).isNull();
    }
}
