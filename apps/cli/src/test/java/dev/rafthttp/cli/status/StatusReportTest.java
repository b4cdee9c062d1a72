package dev.rafthttp.cli.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import org.junit.jupiter.api.Test;

/** Tests formatting of a relay's status. {@code TapCommandIT} covers a real sidecar. */
class StatusReportTest {
    private static StatusReport report(String problems, String raft) {
        return new StatusReport(
                JsonParser.parseString("""
                {cluster: cafe, problems: [%s], raft: {%s},
                 members: [{id: '3', name: c}, {id: '1', name: a}, {id: '2', name: b}],
                 directions: [
                   {from: '1', to: '2', types: {MsgApp: {out: 70, dropped: {}}, MsgHeartbeat: {out: 5, dropped: {}}}},
                   {from: '1', to: '3', types: {MsgApp: {out: 9, dropped: {queue_full: 4, unreachable: 2}}}}]}
                """.formatted(problems, raft)).getAsJsonObject());
    }

    @Test
    void shouldUseSingularWhenCountIsOne() {
        StatusReport report = report("", """
                state: led, leader: '1', term: 6, commit: 900, commitsPerSecond: 1.2, unreachable: [],
                quorum: {voters: 1, needed: 1, connected: 1, tolerates: 0},
                elections: [{started: '2026-12-27T04:00:01Z', outcome: open, campaigns: 1}],
                followers: [{member: '2', responding: true, match: 899, lagEntries: 1, lagSeconds: 12}]
                """);

        assertThat(report.text()).contains("1 entry, 12 s", "1 entry/s", "1 of 1 voter connected", "1 campaign\n");
    }

    @Test
    void shouldShowLeaderAndLagWhenFollowerIsPaused() {
        StatusReport report = report(
                "{message: 'Member c is not responding'}, {message: 'Member c is behind by 360 entries (12 s)'}", """
                state: led, leader: '1', term: 6, commit: 900, commitsPerSecond: 30.2, unreachable: [],
                quorum: {voters: 3, needed: 2, connected: 2, tolerates: 0},
                followers: [{member: '2', responding: true, match: 900, lagEntries: 0, lagSeconds: 0},
                            {member: '3', responding: false, match: 540, lagEntries: 360, lagSeconds: 12.2}],
                elections: [{started: '2026-12-27T04:00:01.250Z', outcome: won, initiator: '2', winner: '1', term: 6}]
                """);

        assertThat(report.text()).isEqualTo("""
                Member c is not responding
                Member c is behind by 360 entries (12 s)

                cluster   cafe, seen by the relay in front of all members
                leader    a
                term      6
                commit    900, 30 entries/s
                quorum    2 of 3 voters connected, 2 needed, failure tolerance 0
                election  2026-12-27T04:00:01Z, started by b: a won term 6

                MEMBER  ID  STATE        MATCH  LAG                SENT  DROPPED
                a       1   leader       -      -                  -     -
                b       2   follower     900    0                  75    0
                c       3   no response  540    360 entries, 12 s  9     6
                """);
    }

    @Test
    void shouldListInboundDropsApartFromMessagesToMember() {
        StatusReport report = new StatusReport(JsonParser.parseString("""
                {cluster: cafe, member: '1', name: a, problems: [],
                 raft: {state: unknown, unreachable: [], followers: [], elections: []},
                 peers: [{id: '2', name: b, lanes: {message: {sent: 0, dropped: {}}},
                          inboundDropped: {to_mismatch: 3, empty: 1}}]}
                """).getAsJsonObject());

        assertThat(report.text()).endsWith(" 0     0\n\nReceived from b and dropped: 1 empty, 3 to_mismatch\n");
    }

    @Test
    void shouldOmitUnknownFieldsWhenNoMessagesWereSeen() {
        StatusReport report = report("", "state: unknown, unreachable: [], followers: [], elections: []");

        assertThat(report.problems()).isEmpty();
        assertThat(report.text()).contains("leader   unknown").doesNotContain("term", "quorum");
    }

    @Test
    void shouldMarkLeaderAndQuorumWhenStatusIsStale() {
        StatusReport report = report("", """
                state: quiet, stale: true, silentSeconds: 22, leader: '1', term: 6, commit: 900, unreachable: [],
                quorum: {voters: 3, needed: 2, connected: 3, tolerates: 1}, elections: [],
                followers: [{member: '2', responding: true, match: 900, lagEntries: 0, lagSeconds: 0}]
                """);

        assertThat(report.text())
                .contains("leader   a (stale for 22 s)", "failure tolerance 1 (stale for 22 s)")
                .containsPattern("follower \\(stale\\) +- +- ")
                .doesNotContain("the leader is");
    }

    @Test
    void shouldShowMemberWithoutNodeAndMissedElection() {
        StatusReport report = report("", """
                state: unknown, unreachable: [], withoutNode: ['1'], followers: [],
                elections: [{outcome: won, winner: '2', term: 7}]
                """);

        assertThat(report.text()).contains("a       1   no node", "time unknown: b won term 7");
    }

    @Test
    void shouldEndWithOutagesWhenLeaderHasFailed() {
        StatusReport report = report("", """
                time: '2026-12-27T04:01:12Z', state: led, leader: '2', unreachable: ['1'], followers: [],
                elections: [{outcome: won, winner: '2', term: 7, leaderlessSeconds: 0.17}],
                outages: [{member: '1', from: ['3', '2'], started: '2026-12-27T04:01:00.250Z',
                           explanation: 'its sidecar is down; b took over after 170 ms'},
                          {member: '3', from: [], started: '2026-12-27T04:00:00Z', ended: '2026-12-27T04:00:02.500Z'}]
                """);

        assertThat(report.text())
                .contains("b won term 7 after 170 ms without a leader")
                .endsWith("""

                2026-12-27T04:00:00Z  c was down for 2.5 s
                2026-12-27T04:01:00Z  a has been unreachable from b, c for 12 s: its sidecar is down; b took over after 170 ms
                """);
    }
}
