package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.dashboard.Dashboard;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URLConnection;

/** The smoke test of the dashboard. It requests everything that depends on another library. */
public final class OneDashboard {
    private OneDashboard() {}

    /** Throws {@link AssertionError} unless each endpoint shows a message that the member has sent. */
    public static void showMessage() throws IOException {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(new MemberId(1), new ClusterId(1))
                .listen("127.0.0.1", 0)
                .peer(new MemberId(2), "http://127.0.0.1:1");
        Dashboard dashboard = Dashboard.builder("127.0.0.1", 0).addTo(builder);
        try (JettyRaftTransport transport = builder.build(envelope -> RaftCallback.ACCEPTED)) {
            transport.start();
            try (BufferedReader tap = new BufferedReader(new InputStreamReader(open(dashboard, "/v1/tap"), UTF_8))) {
                transport.send(Message.newBuilder()
                        .setType(MessageType.MsgApp)
                        .setFrom(1)
                        .setTo(2)
                        .setTerm(7)
                        .addEntries(Entry.newBuilder().setTerm(7).setIndex(1))
                        .build());
                expect(tap.readLine(), "\"MsgApp\"");
            }
            expect(read(dashboard, "/v1/status"), "\"leader\": \"1\"");
            expect(read(dashboard, "/metrics"), "rafthttp_raft_term 7");
            expect(read(dashboard, "/version"), "\"rafthttp\"");
            expect(read(dashboard, "/"), "<title>rafthttp</title>");
            expect(read(dashboard, "/dashboard/uplot.js"), "uPlot");
        }
    }

    private static InputStream open(Dashboard dashboard, String path) throws IOException {
        URLConnection connection = dashboard.url().resolve(path).toURL().openConnection();
        connection.setRequestProperty("Accept", "application/json");
        connection.setReadTimeout(60_000);
        return connection.getInputStream();
    }

    private static String read(Dashboard dashboard, String path) throws IOException {
        try (InputStream response = open(dashboard, path)) {
            return new String(response.readAllBytes(), UTF_8);
        }
    }

    private static void expect(String response, String part) {
        if (response == null || !response.contains(part)) {
            throw new AssertionError("expected " + part + " in " + response);
        }
    }
}
