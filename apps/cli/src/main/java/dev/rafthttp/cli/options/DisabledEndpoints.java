package dev.rafthttp.cli.options;

import static dev.rafthttp.cli.options.TestingOptions.CHECK_SAFETY;
import static dev.rafthttp.cli.options.TestingOptions.ENABLE_FAULTS;

import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.extension.Endpoints;
import dev.rafthttp.admin.extension.MemberDirectory;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.nemesis.faults.FaultsApi;
import dev.rafthttp.nemesis.run.NemesisApi;
import dev.rafthttp.nemesis.safety.SafetyWatch;
import io.prometheus.metrics.model.registry.Collector;
import java.util.List;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Responds with 403 on the paths of the testing features that are not enabled, and names the option to add. The paths
 * are compile-time constants, so their classes are not loaded.
 */
record DisabledEndpoints(Endpoints enabled) implements Endpoints {

    @Override
    public boolean handle(Request request, Response response, Callback callback, MemberDirectory members) {
        if (enabled.handle(request, response, callback, members)) {
            return true;
        }
        Disabled feature = switch (Request.getPathInContext(request)) {
            case FaultsApi.PATH ->
                new Disabled(
                        "fault injection is disabled; restart with " + ENABLE_FAULTS,
                        List.of("GET", "HEAD", "PUT", "DELETE"));
            case SafetyWatch.PATH ->
                new Disabled(
                        "safety checking is disabled; restart with " + CHECK_SAFETY, List.of("GET", "HEAD", "DELETE"));
            case NemesisApi.PATH,
                    NemesisApi.STOPS_PATH,
                    NemesisApi.IGNORED_PATH,
                    NemesisApi.RESUME_PATH,
                    NemesisApi.APPLIED_PATH ->
                new Disabled(
                        "the nemesis must see all members; use test-cluster, or one relay with " + ENABLE_FAULTS
                                + " and " + CHECK_SAFETY,
                        List.of("POST"));
            default -> null;
        };
        if (feature != null && Json.isAllowed(request, response, callback, feature.methods.toArray(String[]::new))) {
            Rejections.respond(request, response, callback, HttpStatus.FORBIDDEN_403, Json.errorOf(feature.error));
        }
        return feature != null;
    }

    private record Disabled(String error, List<String> methods) {}

    @Override
    public List<Collector> metrics() {
        return enabled.metrics();
    }

    @Override
    public void addTo(Diagnosis diagnosis) {
        enabled.addTo(diagnosis);
    }

    @Override
    public void close() {
        enabled.close();
    }
}
