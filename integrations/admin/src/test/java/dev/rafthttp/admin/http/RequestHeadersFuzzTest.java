package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import dev.rafthttp.testkit.Stubs;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.Request;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes content negotiation and body type validation. Each input is a list of header lines. */
public class RequestHeadersFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 5_000;
    private static final String JSON = "application/json";
    private static final String FRAMES = "application/octet-stream";

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, RequestHeadersFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldSelectSupportedMediaTypeOrRejectRequest(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        HttpFields.Mutable headers = HttpFields.build();
        new String(input, StandardCharsets.ISO_8859_1).lines().forEach(line -> {
            int colon = line.indexOf(':');
            if (colon > 0) {
                headers.add(line.substring(0, colon), line.substring(colon + 1).strip());
            }
        });
        Request request = Stubs.of(Request.class, (method, given) -> headers);

        Optional<String> accepted = AcceptHeader.of(request, FRAMES, JSON);
        accepted.ifPresent(type -> assertThat(type).isIn(FRAMES, JSON));
        if (!headers.contains("Accept")) {
            assertThat(accepted).contains(FRAMES);
        }
        try {
            assertThat(BodyType.check(request, FRAMES, JSON)).isIn(FRAMES, JSON);
        } catch (RejectedRequestException rejected) {
            assertThat(rejected.status()).isEqualTo(415);
        }
    }
}
