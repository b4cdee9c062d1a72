package dev.rafthttp.system;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.rafthttp.testkit.Checkout;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A released module and its allowed dependencies. */
enum ShippedModule {
    CORE("rafthttp-core"),
    CLIENT("rafthttp-client", CORE),
    SERVER("rafthttp-server", CLIENT),
    METRICS("integrations/metrics", CORE),
    ZSTD("integrations/zstd", CORE),
    SAFETY("extras/fault-testing/safety", CORE),
    SESSION_PROTOCOL("clients/protocol"),
    SIDECAR_CLIENT("clients/java", CORE, SESSION_PROTOCOL),
    MICRORAFT("integrations/microraft", SERVER, SIDECAR_CLIENT),
    MICRORAFT_STORE("integrations/microraft-store", MICRORAFT),
    ADMIN("integrations/admin", SERVER, METRICS),
    DASHBOARD("integrations/dashboard", ADMIN),
    SIDECAR("rafthttp-sidecar", ADMIN, SESSION_PROTOCOL),
    RELAY("extras/etcd-relay", ADMIN),
    NEMESIS("extras/fault-testing/nemesis", SIDECAR, RELAY, SAFETY),
    JUNIT("extras/fault-testing/junit", NEMESIS, SIDECAR_CLIENT),
    CLI("apps/cli", NEMESIS, SIDECAR_CLIENT, ZSTD),
    KVSTORE("examples/microraft", MICRORAFT_STORE, DASHBOARD);

    /** The main classes of all modules. */
    static final JavaClasses CLASSES = new ClassFileImporter()
            .importPaths(Stream.of(values()).map(module -> module.classes).toList());

    /** The top-level directories. Each may depend only on itself and those that follow. */
    private static final List<String> LAYERS = List.of(
            "examples",
            "apps",
            "extras",
            "rafthttp-sidecar",
            "integrations",
            "rafthttp-server",
            "clients",
            "rafthttp-client",
            "rafthttp-core");

    private final String directory;
    private final Path classes;
    private final List<ShippedModule> dependencies;

    ShippedModule(String directory, ShippedModule... dependencies) {
        this.directory = directory;
        this.classes = Checkout.resolve(directory).resolve("target/classes");
        this.dependencies = List.of(dependencies);
    }

    /** Returns the position of this module's top-level directory in {@link #LAYERS}, or -1. */
    int layer() {
        return LAYERS.indexOf(Path.of(directory).getName(0).toString());
    }

    /** Returns this module and its allowed transitive dependencies. */
    Set<ShippedModule> allowedModules() {
        Set<ShippedModule> all = EnumSet.of(this);
        dependencies.forEach(used -> all.addAll(used.allowedModules()));
        return all;
    }

    /** Returns a predicate that matches the classes in {@code modules}. */
    static DescribedPredicate<JavaClass> in(Set<ShippedModule> modules) {
        return DescribedPredicate.describe(
                "are in " + modules,
                type -> type.getBaseComponentType().getSource().stream()
                        .filter(source -> source.getUri().getScheme().equals("file"))
                        .map(source -> Path.of(source.getUri()))
                        .anyMatch(file -> modules.stream().anyMatch(module -> file.startsWith(module.classes))));
    }
}
