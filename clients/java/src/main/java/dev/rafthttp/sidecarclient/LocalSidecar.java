package dev.rafthttp.sidecarclient;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.sidecarclient.internal.SidecarHttp;
import java.io.IOException;
import org.eclipse.jetty.client.ContentResponse;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;

/**
 * The local member's sidecar and its expected identity. Thread-safe.
 *
 * @param member the expected member ID
 * @param cluster the expected cluster ID
 */
record LocalSidecar(SidecarHttp http, MemberId member, ClusterId cluster) {
    private static final String STATUS_PATH = "/v1/status";

    /**
     * Fetches the sidecar's status and verifies its identity. Blocks for at most 5 s.
     *
     * @throws WrongSidecarException if the sidecar belongs to another member
     * @throws IOException if the request fails or the response is invalid
     */
    SidecarStatus status() throws IOException, InterruptedException, WrongSidecarException {
        ContentResponse response = http.send(HttpMethod.GET, STATUS_PATH);
        if (response.getStatus() != HttpStatus.OK_200) {
            throw SidecarHttp.unexpectedStatus(response.getStatus(), response.getContentAsString());
        }
        SidecarStatus status = SidecarStatus.parse(response.getContentAsString());
        if (!status.member().equals(member) || !status.cluster().equals(cluster)) {
            throw new WrongSidecarException("the sidecar at " + http + " belongs to member " + status.member()
                    + " in cluster " + status.cluster() + ", not to member " + member + " in cluster " + cluster);
        }
        return status;
    }

    /** Returns the sidecar's address. */
    @Override
    public String toString() {
        return http.toString();
    }
}
