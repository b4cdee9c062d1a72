package dev.rafthttp.interop;

import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The checkout that these classes were built in. */
final class Checkout {
    private Checkout() {}

    static Path home() {
        Path built;
        try {
            built = Path.of(Checkout.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
        for (Path folder = built; folder != null; folder = folder.getParent()) {
            if (Files.isExecutable(folder.resolve(".ci/etcd"))) {
                return folder;
            }
        }
        throw new IllegalStateException("there is no checkout above " + built);
    }
}
