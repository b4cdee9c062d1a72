package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.LocalAddresses;
import dev.rafthttp.admin.http.CannotListenException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;

/** The URLs on which a command is going to listen, by option. Rejects duplicates and loops before a bind. */
public final class Listeners {
    private final Map<URI, String> options = new LinkedHashMap<>();

    /** Adds a URL, and rejects it if its address has been added before. */
    public void add(String option, URI url) {
        options.forEach((other, otherOption) -> {
            if (url.getRawAuthority() != null && url.getRawAuthority().equals(other.getRawAuthority())) {
                throw OptionException.because(option, url, "this address is already used by " + otherOption);
            }
        });
        options.put(url, option);
    }

    /** Adds the option to the message, unless the URL was not given but learned. */
    CannotRunException attribute(CannotListenException failure) {
        return failure.urls().stream()
                .filter(options::containsKey)
                .findFirst()
                .map(url -> new CannotRunException(options.get(url) + ": " + failure.getMessage(), failure))
                .orElse(failure);
    }

    /** Rejects a URL to be dialed if it leads back to this process. */
    public void checkNoLoop(String option, URI url) {
        options.forEach((listener, listenerOption) -> {
            if (LocalAddresses.reaches(url, listener)) {
                throw OptionException.because(
                        option, url, "this process itself listens there, on " + listener + " of " + listenerOption);
            }
        });
    }
}
