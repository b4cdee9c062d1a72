package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.LocalAddresses;
import dev.rafthttp.admin.http.CannotListenException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Tracks a command's listen URLs and their options, to detect duplicates and forwarding loops before binding. */
public final class ListenAddresses {
    private final Map<URI, String> options = new LinkedHashMap<>();

    /** Registers a listen URL. Throws {@link OptionException} if its address is already registered. */
    public void add(String option, URI url) {
        options.forEach((other, otherOption) -> {
            if (url.getRawAuthority() != null && url.getRawAuthority().equals(other.getRawAuthority())) {
                throw OptionException.because(option, url, "address is already used by " + otherOption);
            }
        });
        options.put(url, option);
    }

    /** Returns the registered URLs. */
    List<URI> urls() {
        return List.copyOf(options.keySet());
    }

    /**
     * Prefixes a bind failure with the option that specified the URL. Returns the failure unchanged if the URL did not
     * come from an option.
     */
    CannotRunException attribute(CannotListenException failure) {
        return failure.urls().stream()
                .filter(options::containsKey)
                .findFirst()
                .map(url -> new CannotRunException(options.get(url) + ": " + failure.getMessage(), failure))
                .orElse(failure);
    }

    /** Throws {@link OptionException} if dialing the URL would connect to this process. */
    public void checkNoLoop(String option, URI url) {
        options.forEach((listener, listenerOption) -> {
            if (LocalAddresses.reaches(url, listener)) {
                throw OptionException.because(
                        option,
                        url,
                        "points back to this process, which listens on " + listener + " (" + listenerOption + ")");
            }
        });
    }
}
