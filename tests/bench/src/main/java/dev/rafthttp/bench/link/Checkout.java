package dev.rafthttp.bench.link;

import java.net.URISyntaxException;
import java.nio.file.Path;

/** The folder in which this program was built. What it measures is there too. */
public final class Checkout {
    private Checkout() {}

    /** This module's folder: what is built there, or its jar, stands two below. */
    public static Path module() {
        try {
            return Path.of(Checkout.class
                            .getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .resolve("../..")
                    .normalize();
        } catch (URISyntaxException e) {
            throw new IllegalStateException("the place of this program is no file", e);
        }
    }

    /** The folder of the whole project. */
    public static Path home() {
        return module().resolve("../..").normalize();
    }
}
