package dev.rafthttp.system;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static dev.rafthttp.system.ShippedModule.CLASSES;
import static dev.rafthttp.system.ShippedModule.in;

import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The dependencies between modules and packages. */
class DependenciesTest {
    @ParameterizedTest
    @EnumSource
    void shouldUseOnlyTheModulesBelowIt(ShippedModule module) {
        noClasses()
                .that(in(Set.of(module)))
                .should()
                .dependOnClassesThat(resideInAPackage("dev.rafthttp..").and(not(in(module.reach()))))
                .check(CLASSES);
    }

    @Test
    void shouldUseInternalPackagesOnlyInTheLibraryAndTheRelay() {
        noClasses()
                .that(not(in(
                        Set.of(ShippedModule.CORE, ShippedModule.CLIENT, ShippedModule.SERVER, ShippedModule.RELAY))))
                .should()
                .dependOnClassesThat()
                .resideInAPackage("dev.rafthttp..internal..")
                .check(CLASSES);
    }

    @Test
    void shouldHaveNoCycleBetweenPackages() {
        slices().matching("dev.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void shouldKnowNoHttpLibraryInTheCore() {
        noClasses()
                .that(in(Set.of(ShippedModule.CORE)))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.net.http..", "org.eclipse.jetty..", "jakarta..")
                .check(CLASSES);
    }
}
