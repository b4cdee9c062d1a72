package dev.rafthttp.internal.client.connector;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;

/** Recognizes EAI_NONAME (the name does not exist) in any language. Thread-safe; the first call blocks. */
final class NoSuchName {
    private static final String UNTRANSLATED = ": Name or service not known";
    private static final String IN_THIS_PROCESS = provoke().orElse(UNTRANSLATED);

    private NoSuchName() {}

    static boolean isCauseOf(UnknownHostException failure) {
        String message = String.valueOf(failure.getMessage());
        return message.endsWith(UNTRANSLATED) || message.endsWith(IN_THIS_PROCESS);
    }

    /** Returns the C library's text for a name that is too long to exist, which it rejects without a query. */
    private static Optional<String> provoke() {
        // Other systems have the same text for an outage of the name server.
        if (!"Linux".equals(System.getProperty("os.name"))) {
            return Optional.empty();
        }
        String name = "x".repeat(300);
        try {
            InetAddress.getAllByName(name);
            return Optional.empty();
        } catch (UnknownHostException expected) {
            return Optional.ofNullable(expected.getMessage())
                    .filter(message -> message.startsWith(name + ": "))
                    .map(message -> message.substring(name.length()));
        }
    }
}
