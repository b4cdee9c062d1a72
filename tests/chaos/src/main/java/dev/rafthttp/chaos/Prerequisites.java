package dev.rafthttp.chaos;

import dev.rafthttp.testkit.Command;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Checks what the tests need from this machine, so that a run does not fail minutes later for lack of it. */
final class Prerequisites {
    private Prerequisites() {}

    /**
     * Runs the checks, and builds the helper image.
     *
     * @throws TestFailure naming the first missing prerequisite
     */
    static void check(Path checkout, Consumer<String> progress) {
        require("Docker is not installed", Command.of("docker", "--version")::check);
        require(
                "cannot connect to Docker; start it, and check that this user may access it",
                Command.of("docker", "ps", "--quiet")::check);
        List<String> composeVersion = new ArrayList<>(Compose.program());
        composeVersion.add("version");
        require("Docker Compose is not installed", Command.of(composeVersion)::check);
        require(
                "cannot build the image " + Docker.HELPER_IMAGE,
                () -> Docker.build(Docker.HELPER_IMAGE, checkout.resolve("deploy/docker/helper"), progress));
        require("cannot run iptables in a container with NET_ADMIN, which partitions need", Docker::checkIptables);
        Path logs = checkout.resolve(Cluster.LOG_DIRECTORY);
        if (!Files.isWritable(logs)) {
            throw new TestFailure("cannot save the containers' logs: " + logs + " is not writable");
        }
    }

    private static void require(String problem, Runnable check) {
        try {
            check.run();
        } catch (Command.FailedException e) {
            throw new TestFailure(
                    problem + "\n" + String.valueOf(e.getMessage()).indent(4).stripTrailing(), e);
        }
    }
}
