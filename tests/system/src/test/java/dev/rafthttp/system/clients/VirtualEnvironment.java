package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/** A Python virtual environment in which clients/python is installed. */
record VirtualEnvironment(Path directory) {
    static final Path CLIENT = Checkout.resolve("clients/python");

    /** Installs the client and further packages from the wheels that {@code .ci/install} has downloaded. */
    static VirtualEnvironment create(Path directory, String... packages) {
        Command.of(Command.find("python3"), "-m", "venv", directory).check();
        VirtualEnvironment environment = new VirtualEnvironment(directory);
        Stream<Object> install = Stream.of("-m", "pip", "install", "--no-compile", "--no-index", CLIENT);
        environment
                .python(Stream.concat(install, Stream.of(packages)).toArray())
                .env("PIP_FIND_LINKS", Toolchains.CACHE.resolve("python-wheels"))
                .check();
        return environment;
    }

    Path interpreter() {
        return directory.resolve("bin/python");
    }

    Command python(Object... arguments) {
        return Command.of(Stream.concat(Stream.of(interpreter(), "-B"), Stream.of(arguments))
                        .toList())
                .timeout(Duration.ofMinutes(8));
    }
}
