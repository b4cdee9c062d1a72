package dev.rafthttp.system.matrix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.system.matrix.Combination.Codec;
import dev.rafthttp.system.matrix.Combination.Ends;
import dev.rafthttp.system.matrix.Combination.Groups;
import dev.rafthttp.system.matrix.Combination.Hosting;
import dev.rafthttp.system.matrix.Combination.Keys;
import dev.rafthttp.system.matrix.Combination.Route;
import dev.rafthttp.system.matrix.Combination.Store;
import dev.rafthttp.system.matrix.Combination.Tls;
import dev.rafthttp.system.matrix.Combination.Tuning;
import dev.rafthttp.transport.JettyRaftTransport;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs a fast subset of the matrix. {@link MatrixIT} runs all rows. */
class MatrixTest {
    /** Maps each builder option that the matrix does not vary to the reason for excluding it. */
    private static final Map<String, String> NOT_INTERACTING = Map.of(
            "peer", "set in every row",
            "advertisedUrls", "only advertised",
            "serverVersion", "only used in the version check",
            "remotePolicy", "only affects non-peer members",
            "unknownTypes", "only affects message validation",
            "closeTimeout", "only bounds close",
            "accessLimits", "only limits non-member clients",
            "listener", "only observes");

    @Test
    void shouldCoverEveryBuilderOption() {
        Set<String> options = Stream.of(JettyRaftTransport.Builder.class.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()))
                .filter(method -> method.getReturnType() == JettyRaftTransport.Builder.class)
                .map(Method::getName)
                .collect(Collectors.toSet());
        Stream<String> varied = Combination.DIMENSIONS.stream().flatMap(dimension -> dimension.options().stream());

        assertThat(options)
                .as("a new option needs a dimension in Combination, or a reason in NOT_INTERACTING")
                .containsExactlyInAnyOrderElementsOf(
                        Stream.concat(varied, NOT_INTERACTING.keySet().stream()).toList());
    }

    static Stream<Combination> rows() {
        return Stream.of(
                new Combination(List.of(
                        Route.DIRECT,
                        Tls.MUTUAL_TLS,
                        Checksums.ON,
                        Dialect.PUSH,
                        Keys.SEPARATE_CLIENT_CERTIFICATE,
                        Codec.ZSTD,
                        Groups.MANY_GROUPS,
                        Hosting.MOUNTED,
                        Store.OWN_STORE,
                        Ends.EQUAL,
                        Tuning.TUNED)),
                new Combination(List.of(
                        Route.STREAMING_PROXY,
                        Tls.SERVER_TLS,
                        Checksums.AUTO,
                        Dialect.ETCD,
                        Keys.SSL_CONTEXT,
                        Codec.UNCOMPRESSED,
                        Groups.ONE_GROUP,
                        Hosting.OWN_SERVER,
                        Store.FILE_STORE,
                        Ends.UNEQUAL,
                        Tuning.DEFAULTS)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("rows")
    void shouldPreserveDeliveryGuarantees(Combination row, @TempDir Path directory) throws Exception {
        Scenario.run(row, directory);
    }

    @ParameterizedTest
    @EnumSource(names = {"ON", "OFF"})
    void shouldRejectRequiredChecksumsInEtcdDialect(Checksums senderChecksums, @TempDir Path directory) {
        Combination row = Combination.all()
                .filter(each -> each.has(senderChecksums) && each.lacksChecksums() && !each.lacksClientCertificates())
                .findFirst()
                .orElseThrow();

        assertThatThrownBy(() -> Scenario.run(row, directory))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("cannot require checksums: the etcd dialect does not support them");
    }

    /** Uses PEM files, because this combination cannot be expressed with an SSLContext. */
    @ParameterizedTest
    @EnumSource(names = {"STREAMING_PROXY", "BUFFERING_PROXY"})
    void shouldRejectMutualTlsBehindTerminatingProxy(Route proxy, @TempDir Path directory) {
        Combination row = Combination.all()
                .filter(each -> each.has(proxy) && each.has(Keys.PEM_FILES))
                .filter(each -> each.lacksClientCertificates() && !each.lacksChecksums())
                .findFirst()
                .orElseThrow();

        assertThatThrownBy(() -> Scenario.run(row, directory))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("client certificates");
    }
}
