package dev.rafthttp.system;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static dev.rafthttp.system.ShippedModule.CLASSES;
import static dev.rafthttp.system.ShippedModule.in;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.client.PeerManager;
import dev.rafthttp.internal.concurrent.WriteScheduler;
import dev.rafthttp.internal.health.OutageKind;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.net.UrlPicker;
import dev.rafthttp.internal.node.LocalNode;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.server.TransportObserver;
import dev.rafthttp.internal.snapshot.receive.StagedSnapshot;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.internal.snapshot.send.GuardedSource;
import io.microraft.RaftNode;
import io.microraft.transport.Transport;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Enforces the dependency rules between modules and packages. */
class DependenciesTest {
    @ParameterizedTest
    @EnumSource
    void shouldDependOnlyOnAllowedModules(ShippedModule module) {
        noClasses()
                .that(in(Set.of(module)))
                .should()
                .dependOnClassesThat(resideInAPackage("dev.rafthttp..").and(not(in(module.allowedModules()))))
                .check(CLASSES);
    }

    /** With the previous test, this keeps every class from using a directory above its own. */
    @ParameterizedTest
    @EnumSource
    void shouldAllowNoDependencyOnHigherDirectory(ShippedModule module) {
        assertThat(module.layer()).isNotNegative();
        assertThat(module.allowedModules()).allMatch(used -> used.layer() >= module.layer());
    }

    /** Applications may share utilities with the library, but drive it through one internal interface. See ADR 1. */
    @Test
    void shouldUseTransportComponentsOnlyInLibraryAndRelay() {
        noClasses()
                .that(not(in(
                        Set.of(ShippedModule.CORE, ShippedModule.CLIENT, ShippedModule.SERVER, ShippedModule.RELAY))))
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                                "dev.rafthttp.internal.client..",
                                "dev.rafthttp.internal.health..",
                                "dev.rafthttp.internal.peer..",
                                "dev.rafthttp.internal.server..",
                                "dev.rafthttp.internal.snapshot..",
                                "dev.rafthttp.internal.stats..")
                        .or(belongToAnyOf(
                                Acknowledgement.class,
                                Batch.class,
                                Extensions.class,
                                Incarnation.class,
                                LocalNode.class,
                                StreamLimits.class,
                                UrlPicker.class,
                                WriteScheduler.class))
                        .and(not(belongToAnyOf(
                                TransportInternals.class,
                                TransportObserver.class,
                                PeerManager.class,
                                RaftReports.class,
                                OutageKind.class,
                                GuardedSource.class,
                                StagingDirectory.class,
                                StagedSnapshot.class))))
                .check(CLASSES);
    }

    /** The compiler does not check an automatic module's access to core. */
    @ParameterizedTest
    @CsvSource({"MICRORAFT, dev.rafthttp.microraft", "MICRORAFT_STORE, dev.rafthttp.microraft.store"})
    void shouldUseOnlyExportedPackagesOfCoreInAutomaticModule(ShippedModule module, String name)
            throws URISyntaxException {
        Path core = Path.of(LocalNode.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        String[] exported =
                ModuleFinder.of(core).find("dev.rafthttp.core").orElseThrow().descriptor().exports().stream()
                        .filter(export ->
                                !export.isQualified() || export.targets().contains(name))
                        .map(ModuleDescriptor.Exports::source)
                        .toArray(String[]::new);

        noClasses()
                .that(in(Set.of(module)))
                .should()
                .dependOnClassesThat(not(resideInAnyPackage(exported)).and(in(Set.of(ShippedModule.CORE))))
                .check(CLASSES);
    }

    /** One package lists what it changes in MicroRaft, so that an upgrade has one place to check. */
    @Test
    void shouldUseInternalsOfMicroRaftOnlyInNodePackage() {
        String node = "dev.rafthttp.microraft.internal.node";
        noClasses()
                .that()
                .resideOutsideOfPackage(node)
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.microraft.impl..")
                .orShould()
                .callMethod(RaftNode.class, "newBuilder")
                .orShould()
                .implement(Transport.class)
                .check(CLASSES);
    }

    @Test
    void shouldHaveNoPackageCycles() {
        slices().matching("dev.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void shouldNotUseHttpLibrariesInCore() {
        noClasses()
                .that(in(Set.of(ShippedModule.CORE)))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.net.http..", "org.eclipse.jetty..", "jakarta..")
                .check(CLASSES);
    }
}
