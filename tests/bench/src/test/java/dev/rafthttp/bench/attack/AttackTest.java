package dev.rafthttp.bench.attack;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AttackTest {
    private static final int SILENCE_MILLIS = 60_000;

    private static void attack(Attack attack, Victim victim) {
        try {
            attack.on(victim).run();
        } catch (InterruptedException over) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            throw new AssertionError("an attacker goes on whatever its victim does", e);
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NOTHING_AT_ALL")
    void shouldComeAgainWhenItsConnectionsAreClosed(Attack attack) throws Exception {
        try (ServerSocket socket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            socket.setSoTimeout(SILENCE_MILLIS);
            URI url = URI.create("http://127.0.0.1:" + socket.getLocalPort());
            Thread attacker = new Thread(() -> attack(attack, new Victim(url, url)), "attacker");
            attacker.start();
            try {
                for (int i = 0; i < 3; i++) {
                    try (Socket connection = socket.accept()) {
                        assertThat(connection.isConnected()).isTrue();
                    }
                }
            } finally {
                attacker.interrupt();
            }
        }
    }
}
