package dev.rafthttp.admin.config;

import java.net.URI;

/**
 * The rules for when an API needs a token or TLS. A method throws {@link IllegalArgumentException} if its rule is
 * broken, and names the choices.
 *
 * @param allowsUnauthenticated whether the user has declared loopback to be private
 * @param allowsPlaintext whether the user has declared the network to be encrypted
 */
public record ApiRules(
        ApiHost host, URI listen, boolean hasToken, boolean allowsUnauthenticated, boolean allowsPlaintext) {
    /** Checks what holds however the peers connect. */
    public void check() {
        if (allowsUnauthenticated && !isLoopback()) {
            throw new IllegalArgumentException(host.allowUnauthenticated + " requires a loopback "
                    + (host == ApiHost.PROGRAM ? host.listen : "address"));
        }
        if (allowsUnauthenticated && hasToken) {
            throw new IllegalArgumentException(
                    host.allowUnauthenticated + " cannot be combined with " + host.tokenFile);
        }
        if (!hasToken && !isUnix() && !isLoopback()) {
            throw violation("a non-loopback address requires " + host.tokenFile);
        }
    }

    /** Rejects an API that would disclose what mutual TLS protects, to local users or on the network. */
    public void checkForMutualTls() {
        if (listen.getScheme().equals("http") && !allowsPlaintext && !isLoopback()) {
            throw violation("the peers use mutual TLS, but the token and the entries would cross the network"
                    + " unencrypted; use https with " + host.certificate + ", or set " + host.allowPlaintext
                    + " if something else encrypts this traffic, such as a service mesh");
        }
        requireToken("the peers use mutual TLS");
    }

    /** Rejects an API without a token for a transport that cannot tell how its server protects the peers. */
    public void checkForMountedTransport() {
        requireToken("the application's server may authenticate the peers");
    }

    private void requireToken(String premise) {
        if (!hasToken && !allowsUnauthenticated && !isUnix()) {
            boolean isProgram = host == ApiHost.PROGRAM;
            throw violation(premise + ", but every user of this host could use the API to read entries"
                    + (isProgram ? " and act as a member" : "") + "; set " + host.tokenFile
                    + (isProgram ? ", listen on a Unix socket (unix:/PATH)" : "") + ", or set "
                    + host.allowUnauthenticated + " if loopback is private, as in a Kubernetes pod");
        }
    }

    private boolean isUnix() {
        return listen.getScheme().equals(SidecarAddress.UNIX);
    }

    private boolean isLoopback() {
        return !isUnix() && HttpUrl.isLoopback(listen);
    }

    private IllegalArgumentException violation(String reason) {
        return new IllegalArgumentException(host.listen + " \"" + listen + "\": " + reason);
    }
}
