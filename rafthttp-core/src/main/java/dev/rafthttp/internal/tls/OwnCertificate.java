package dev.rafthttp.internal.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A key manager that presents this member's certificate in every handshake. The JDK's key manager sends no certificate
 * if the server does not trust its issuer, in which case the server reports a missing certificate instead of an
 * untrusted one. Immutable.
 */
final class OwnCertificate extends X509ExtendedKeyManager {
    private static final String SERVER = "server";
    private static final String CLIENT = "client";

    private final Credential server;
    private final Credential client;

    OwnCertificate(Credential server, Credential client) {
        this.server = server;
        this.client = client;
    }

    private Credential credential(String alias) {
        return alias.equals(CLIENT) ? client : server;
    }

    private @Nullable String choose(String alias, String... keyTypes) {
        String algorithm = credential(alias).key().getAlgorithm();
        return Stream.of(keyTypes).map(OwnCertificate::algorithmOf).anyMatch(algorithm::equals) ? alias : null;
    }

    /**
     * Returns the key algorithm for a key type. The JDK asks for the algorithm itself. Bouncy Castle's JSSE provider
     * appends the curve, which it then checks, or names the key exchange when it is a TLS 1.2 server.
     */
    private static String algorithmOf(String keyType) {
        return switch (keyType) {
            case "ECDHE_ECDSA" -> "EC";
            case "ECDHE_RSA", "DHE_RSA" -> "RSA";
            default -> keyType.startsWith("EC/") ? "EC" : keyType;
        };
    }

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return choose(CLIENT, keyTypes);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return choose(CLIENT, keyTypes);
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return choose(SERVER, keyType);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
        return choose(SERVER, keyType);
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return new String[] {CLIENT};
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return new String[] {SERVER};
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return credential(alias).chain().toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return credential(alias).key();
    }
}
