package dev.rafthttp.nemesis;

import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import java.io.IOException;
import java.util.Optional;

/** Base class for tests of two sidecars, the first of which injects faults and checks safety. */
abstract class FaultTestingPair extends SidecarPair {

    void aWithFaultTesting() throws IOException {
        Instruments instruments = Instruments.of(Optional.of(Sidecars.A));
        a(optionsOfA(), instruments.with(new FaultTesting(instruments, true, true, any -> {}).extension()));
    }
}
