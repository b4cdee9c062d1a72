package dev.rafthttp.examples.raft.demo;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Creates a temporary CA and its members' certificates with the JDK's {@code keytool}, and writes them as PEM files. */
final class Certificates {
    /** Protects nothing, because the keys are also written unencrypted. Only the directory's permissions do. */
    private static final String PASSWORD = "temporary";

    private Certificates() {}

    /** Writes {@code ca.pem}, and {@code ID.pem} and {@code ID.key} for the members with the IDs from 1. */
    static void create(Path directory, int members) throws IOException, GeneralSecurityException, InterruptedException {
        Path file = directory.resolve("keys.p12");
        generateKeyPair(file, "ca", "-ext", "BasicConstraints:critical");
        for (int id = 1; id <= members; id++) {
            // Both ends of a connection check that the other's certificate names the host in its peer URL.
            generateKeyPair(file, Integer.toString(id), "-signer", "ca", "-ext", "SubjectAlternativeName=IP:127.0.0.1");
        }

        KeyStore keys = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
        writePem(
                directory.resolve("ca.pem"),
                "CERTIFICATE",
                keys.getCertificate("ca").getEncoded());
        for (int id = 1; id <= members; id++) {
            String alias = Integer.toString(id);
            writePem(
                    directory.resolve(id + ".pem"),
                    "CERTIFICATE",
                    keys.getCertificate(alias).getEncoded());
            writePem(
                    directory.resolve(id + ".key"),
                    "PRIVATE KEY",
                    keys.getKey(alias, PASSWORD.toCharArray()).getEncoded());
        }
    }

    private static void generateKeyPair(Path keyStore, String name, String... options)
            throws IOException, InterruptedException {
        Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
        List<String> command = new ArrayList<>(List.of(keytool.toString(), "-genkeypair", "-keyalg", "EC"));
        command.addAll(List.of("-alias", name, "-dname", "CN=" + name, "-validity", "1"));
        command.addAll(List.of("-keystore", keyStore.toString(), "-storepass", PASSWORD));
        command.addAll(List.of(options));

        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close(); // A prompt then fails instead of waiting for input.
        String output = new String(process.getInputStream().readAllBytes(), Charset.defaultCharset());
        if (process.waitFor() != 0) {
            throw new IOException("keytool failed to create the key of " + name + ": " + output);
        }
    }

    private static void writePem(Path file, String label, byte[] content) throws IOException {
        String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        Files.writeString(file, "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n");
    }
}
