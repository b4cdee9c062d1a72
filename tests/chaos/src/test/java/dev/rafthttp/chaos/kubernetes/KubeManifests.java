package dev.rafthttp.chaos.kubernetes;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarSource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The rendered resources of one kustomization.
 *
 * @param name the display name in parameterized tests
 */
record KubeManifests(String name, List<HasMetadata> resources) {
    static final Path BASE = Checkout.resolve("deploy/kubernetes/base");
    static final Path OVERLAYS = Checkout.resolve("deploy/kubernetes/overlays");

    /** Renders a kustomization offline and validates the result against the schema. */
    static KubeManifests of(Path directory) {
        return new KubeManifests(directory.getFileName().toString(), KubeYaml.resources(render(directory)));
    }

    static String render(Path directory) {
        return Command.of("kubectl", "kustomize", directory)
                .env("KUBECONFIG", "/dev/null")
                .check();
    }

    <T extends HasMetadata> List<T> all(Class<T> type) {
        return resources.stream().filter(type::isInstance).map(type::cast).toList();
    }

    <T extends HasMetadata> T only(Class<T> type) {
        List<T> all = all(type);
        if (all.size() != 1) {
            throw new AssertionError(
                    name + " must contain exactly one " + type.getSimpleName() + ", found " + all.size());
        }
        return all.get(0);
    }

    StatefulSet statefulSet() {
        return only(StatefulSet.class);
    }

    PodSpec pod() {
        return statefulSet().getSpec().getTemplate().getSpec();
    }

    Container container(String containerName) {
        return Stream.concat(pod().getInitContainers().stream(), pod().getContainers().stream())
                .filter(container -> container.getName().equals(containerName))
                .findFirst()
                .orElseThrow(() -> new AssertionError(name + " has no container " + containerName));
    }

    /** Returns the names of the StatefulSet's pods. */
    List<String> podNames() {
        StatefulSet set = statefulSet();
        return IntStream.range(0, set.getSpec().getReplicas())
                .mapToObj(ordinal -> set.getMetadata().getName() + "-" + ordinal)
                .toList();
    }

    /** Returns the environment of a container in the given pod, with all references resolved. */
    Map<String, String> environment(String container, String podName) {
        Map<String, String> environment = new LinkedHashMap<>();
        for (EnvVar variable : container(container).getEnv()) {
            if (!isUnset(variable) && environment.putIfAbsent(variable.getName(), value(variable, podName)) != null) {
                throw new AssertionError("duplicate variable " + variable.getName() + " in container " + container);
            }
        }
        return environment;
    }

    /** Returns whether a variable refers to an optional ConfigMap, which the user creates. */
    private static boolean isUnset(EnvVar variable) {
        EnvVarSource source = variable.getValueFrom();
        return source != null
                && source.getConfigMapKeyRef() != null
                && Boolean.TRUE.equals(source.getConfigMapKeyRef().getOptional());
    }

    private String value(EnvVar variable, String podName) {
        EnvVarSource source = variable.getValueFrom();
        if (source == null) {
            return variable.getValue();
        }
        if (source.getFieldRef() != null) {
            if (!source.getFieldRef().getFieldPath().equals("metadata.name")) {
                throw new AssertionError("unsupported fieldRef in " + variable + ": only metadata.name is supported");
            }
            return podName;
        }
        ConfigMap map = all(ConfigMap.class).stream()
                .filter(any -> any.getMetadata()
                        .getName()
                        .equals(source.getConfigMapKeyRef().getName()))
                .findFirst()
                .orElseThrow(() -> new AssertionError(variable + ": ConfigMap not found"));
        String value = map.getData().get(source.getConfigMapKeyRef().getKey());
        if (value == null) {
            throw new AssertionError(variable + ": key not found in ConfigMap; available keys: "
                    + map.getData().keySet());
        }
        return value;
    }

    @Override
    public String toString() {
        return name;
    }
}
