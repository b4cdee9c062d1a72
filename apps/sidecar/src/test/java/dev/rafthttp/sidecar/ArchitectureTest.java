package dev.rafthttp.sidecar;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The arrows between the executable's packages, and from them to the other modules. */
class ArchitectureTest {
    private static final String PROJECT = "dev.rafthttp..";

    /** With it, a package may also know what its classes are made of: {@link #PARTS_OF_CORE}. */
    private static final String CORE = "dev.rafthttp";

    private static final List<String> PARTS_OF_CORE =
            List.of(CORE, "dev.rafthttp.member", "dev.rafthttp.error", "dev.rafthttp.store");
    private static final String RAFTPB = "dev.rafthttp.raftpb";
    private static final String CODEC = "dev.rafthttp.codec";
    private static final String METRICS = "dev.rafthttp.metrics";
    private static final String EXPORT = "dev.rafthttp.metrics.export";
    private static final String PEER = "dev.rafthttp.peer";
    private static final String COUPLING = "dev.rafthttp.coupling";
    private static final String INBOUND = "dev.rafthttp.inbound";
    private static final String RUNTIME = "dev.rafthttp.runtime";
    private static final String TLS = "dev.rafthttp.tls";
    private static final String DIALLING = "dev.rafthttp.client.connector";
    private static final String BOTH_ENDS = "dev.rafthttp.jetty";
    private static final String CONNECTOR = "dev.rafthttp.server.connector";
    private static final String TRANSPORT = "dev.rafthttp.transport";
    private static final String SIDECAR_CLIENT = "dev.rafthttp.sidecarclient";

    private static final String JUDGE = "dev.rafthttp.safety";

    private static final String MAIN = "dev.rafthttp.sidecar";
    private static final String OPTIONS = "dev.rafthttp.options";
    private static final String JSON = "dev.rafthttp.sidecar.json";
    private static final String STATE = "dev.rafthttp.sidecar.state";
    private static final String HTTP = "dev.rafthttp.sidecar.http";
    private static final String METRICS_API = "dev.rafthttp.sidecar.metrics";
    private static final String EVENTS = "dev.rafthttp.sidecar.events";
    private static final String PEERS = "dev.rafthttp.sidecar.peers";
    private static final String EXPERIMENT = "dev.rafthttp.sidecar.experiment";
    private static final String FAULTS = "dev.rafthttp.sidecar.faults";
    private static final String SAFETY = "dev.rafthttp.sidecar.safety";
    private static final String TAP = "dev.rafthttp.sidecar.tap";
    private static final String MESSAGES = "dev.rafthttp.sidecar.messages";
    private static final String SNAPSHOTS = "dev.rafthttp.sidecar.snapshots";
    private static final String STATUS = "dev.rafthttp.sidecar.status";
    private static final String MEMBER = "dev.rafthttp.sidecar.member";
    private static final String CLUSTER = "dev.rafthttp.sidecar.cluster";
    private static final String TRACE = "dev.rafthttp.sidecar.trace";
    private static final String DECODE = "dev.rafthttp.sidecar.decode";
    private static final String VERIFY = "dev.rafthttp.sidecar.verify";
    private static final String RELAY = "dev.rafthttp.sidecar.relay";
    private static final String STAND_IN = "dev.rafthttp.sidecar.relay.standin";
    private static final String FORWARDING = "dev.rafthttp.sidecar.relay.forwarding";
    private static final String RELAY_FAULTS = "dev.rafthttp.sidecar.relay.faults";
    private static final String TRAFFIC = "dev.rafthttp.sidecar.relay.traffic";

    /** What of this project each package may depend on besides itself. */
    private static final Map<String, List<String>> ARROWS = Map.ofEntries(
            Map.entry(JSON, List.of(JUDGE, CORE, RAFTPB)),
            Map.entry(STATE, List.of(JSON, OPTIONS, CORE)),
            Map.entry(HTTP, List.of(JSON, OPTIONS, SIDECAR_CLIENT, CONNECTOR, BOTH_ENDS, RUNTIME, TLS, CORE)),
            Map.entry(METRICS_API, List.of(HTTP, EXPORT, RUNTIME)),
            Map.entry(EVENTS, List.of(HTTP, JSON, CORE)),
            Map.entry(PEERS, List.of(HTTP, STATE, OPTIONS, CORE)),
            Map.entry(EXPERIMENT, List.of(OPTIONS)),
            Map.entry(FAULTS, List.of(EXPERIMENT, EVENTS, HTTP, JSON, OPTIONS, COUPLING, JUDGE, CORE, RAFTPB)),
            Map.entry(SAFETY, List.of(EXPERIMENT, JUDGE, METRICS_API, EVENTS, HTTP, RAFTPB)),
            Map.entry(TAP, List.of(HTTP, JSON, OPTIONS, SIDECAR_CLIENT, RUNTIME, TLS, CORE, RAFTPB)),
            Map.entry(
                    MESSAGES,
                    List.of(
                            PEERS,
                            EVENTS,
                            TAP,
                            HTTP,
                            JSON,
                            SIDECAR_CLIENT,
                            DIALLING,
                            COUPLING,
                            INBOUND,
                            RUNTIME,
                            CODEC,
                            TLS,
                            CORE,
                            RAFTPB)),
            Map.entry(SNAPSHOTS, List.of(MESSAGES, EVENTS, HTTP, JSON, PEER, CODEC, RUNTIME, CORE, RAFTPB)),
            Map.entry(STATUS, List.of(MESSAGES, EVENTS, METRICS_API, JSON, CORE)),
            Map.entry(
                    MEMBER,
                    List.of(
                            STATUS,
                            SNAPSHOTS,
                            MESSAGES,
                            PEERS,
                            EVENTS,
                            FAULTS,
                            SAFETY,
                            EXPERIMENT,
                            TAP,
                            HTTP,
                            JSON,
                            OPTIONS,
                            SIDECAR_CLIENT,
                            TRANSPORT,
                            METRICS,
                            METRICS_API,
                            EXPORT,
                            COUPLING,
                            RUNTIME,
                            TLS,
                            CORE,
                            RAFTPB)),
            Map.entry(CLUSTER, List.of(EVENTS, TAP, METRICS_API, EXPORT, HTTP, JSON, METRICS, CORE, RAFTPB)),
            Map.entry(TRACE, List.of(TAP, SIDECAR_CLIENT, JUDGE, JSON, OPTIONS, CORE, RAFTPB)),
            Map.entry(DECODE, List.of(TRACE, JSON, OPTIONS, CODEC, CORE, RAFTPB)),
            Map.entry(VERIFY, List.of(MEMBER, PEERS, EVENTS, OPTIONS, TRANSPORT, TLS, CORE, RAFTPB)),
            Map.entry(TRAFFIC, List.of(TAP, METRICS, CORE, RAFTPB)),
            Map.entry(RELAY_FAULTS, List.of(FAULTS, TRAFFIC, COUPLING, CORE, RAFTPB)),
            Map.entry(
                    FORWARDING,
                    List.of(
                            RELAY_FAULTS,
                            TRAFFIC,
                            TAP,
                            HTTP,
                            OPTIONS,
                            CONNECTOR,
                            DIALLING,
                            BOTH_ENDS,
                            PEER,
                            INBOUND,
                            CODEC,
                            RUNTIME,
                            CORE,
                            RAFTPB)),
            Map.entry(
                    STAND_IN,
                    List.of(
                            FORWARDING,
                            RELAY_FAULTS,
                            TRAFFIC,
                            FAULTS,
                            EVENTS,
                            TAP,
                            HTTP,
                            OPTIONS,
                            TRANSPORT,
                            CONNECTOR,
                            DIALLING,
                            BOTH_ENDS,
                            METRICS,
                            PEER,
                            COUPLING,
                            INBOUND,
                            CODEC,
                            RUNTIME,
                            TLS,
                            CORE,
                            RAFTPB)),
            Map.entry(
                    RELAY,
                    List.of(
                            STAND_IN,
                            TRAFFIC,
                            EVENTS,
                            FAULTS,
                            SAFETY,
                            EXPERIMENT,
                            TAP,
                            METRICS_API,
                            EXPORT,
                            STATE,
                            HTTP,
                            JSON,
                            OPTIONS,
                            RUNTIME,
                            TLS,
                            CORE,
                            JUDGE,
                            RAFTPB)),
            Map.entry(MAIN, List.of(MEMBER, RELAY, VERIFY, DECODE, TRACE, TAP, OPTIONS, CORE)));

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages(MAIN);

    private static Set<String> packages() {
        return ARROWS.keySet();
    }

    @ParameterizedTest
    @MethodSource("packages")
    void shouldFollowTheArrowsWhenAPackageDependsOnAnother(String from) {
        String[] to = Stream.concat(Stream.of(from), ARROWS.getOrDefault(from, List.of()).stream())
                .flatMap(each -> each.equals(CORE) ? PARTS_OF_CORE.stream() : Stream.of(each))
                .toArray(String[]::new);

        classes()
                .that()
                .resideInAPackage(from)
                .should()
                .onlyDependOnClassesThat(resideOutsideOfPackage(PROJECT).or(resideInAnyPackage(to)))
                .check(CLASSES);
    }

    @Test
    void shouldHaveArrowsWhenThereIsAPackage() {
        assertThat(CLASSES.stream()
                        .map(JavaClass::getPackageName)
                        .filter(name -> name.equals(MAIN) || name.startsWith(MAIN + "."))
                        .collect(Collectors.toSet()))
                .isEqualTo(packages());
    }

    @Test
    void shouldHaveNoCycleWhenPackagesDependOnEachOther() {
        slices().matching("dev.rafthttp.sidecar.(**)").should().beFreeOfCycles().check(CLASSES);
    }
}
