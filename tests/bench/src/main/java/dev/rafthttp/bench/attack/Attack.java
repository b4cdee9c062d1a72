package dev.rafthttp.bench.attack;

import static dev.rafthttp.bench.attack.Requests.NOTHING;
import static dev.rafthttp.bench.attack.Requests.ONE_BYTE;
import static dev.rafthttp.bench.attack.Requests.bytes;
import static dev.rafthttp.bench.attack.Requests.endless;
import static dev.rafthttp.bench.attack.Requests.post;
import static dev.rafthttp.bench.attack.Requests.stream;
import static java.util.Collections.nCopies;

import dev.rafthttp.bench.link.Link;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** What anybody who reaches the ports of a sidecar or a relay can do, without a certificate or a token. */
public enum Attack {
    NOTHING_AT_ALL("no attack, to see how much the numbers vary"),
    SILENT("1,000 connections that say nothing"),
    SLOW_HEADS("1,000 heads of requests, a byte per second each"),
    SLOW_POSTS("80 posts in the name of a member, a byte per second each"),
    SLOW_SNAPSHOTS("40 snapshots in the name of a member, a byte per second each"),
    TAKEN_STREAMS("both streams of the sender, opened 20 times per second in its name"),
    SHORT_REQUESTS("requests as fast as they are answered, each on a new connection"),
    GARBAGE("posts that are no message, in the name of a member, as fast as they are answered"),
    CORRUPT_STREAMS("streams whose first byte is wrong, in the name of a member, as fast as they are closed"),
    EMPTY_ENTRIES("posts of 2 MB that would become 60 MB, in the name of a member"),
    EMPTY_APPENDS("frames of 8 MB with a million empty entries, on streams in the name of a member"),
    UNKNOWN_FIELDS("messages of 5 MB with a million unknown fields, on streams in the name of a member"),
    SMALL_SNAPSHOTS("snapshots of one byte, in the name of a member, as fast as they are answered"),
    UNFINISHED_POSTS("80 posts of 4 MiB in the name of a member, whose last byte does not come"),
    HEARTBEATS("heartbeats without end on a stream in the name of a member"),
    SMALL_CHUNKS("the same, each heartbeat in an HTTP chunk of its own"),
    SILENT_AT_NODE("1,000 connections to the node's side that say nothing"),
    SLOW_BODIES_AT_NODE("64 posts to the node's side, a byte per second each"),
    UNREAD_TAPS("32 readers of the tap that never read, of which 8 are let in");

    private final String text;

    /** Attacks until its thread is interrupted or its process ends. */
    @FunctionalInterface
    public interface Attacker {
        void run() throws IOException, InterruptedException;
    }

    Attack(String text) {
        this.text = text;
    }

    /** What it does, in a few words. */
    public String text() {
        return text;
    }

    public Attacker on(Victim victim) {
        return switch (this) {
            case NOTHING_AT_ALL -> Thread.currentThread()::join;
            case SILENT -> Crowd.everySecond(victim.peers(), nCopies(1_000, NOTHING), NOTHING);
            case SLOW_HEADS ->
                Crowd.everySecond(
                        victim.peers(), nCopies(1_000, bytes("GET /version HTTP/1.1\r\nHost: x\r\nX-A: ")), bytes("a"));
            case SLOW_POSTS -> Crowd.everySecond(victim.peers(), nCopies(80, endless("/raft")), ONE_BYTE);
            case SLOW_SNAPSHOTS -> Crowd.everySecond(victim.peers(), nCopies(40, endless("/raft/snapshot")), ONE_BYTE);
            case TAKEN_STREAMS ->
                Crowd.often(
                        victim.peers(),
                        List.of(
                                endless("/raft/stream/msgappv2", Link.SENDER),
                                endless("/raft/stream/message", Link.SENDER)));
            case SHORT_REQUESTS -> new Flood(victim.peers(), 8, bytes("GET /version HTTP/1.0\r\n\r\n"), NOTHING);
            case GARBAGE -> new Flood(victim.peers(), 8, post("/raft", new byte[] {-1}, 0), NOTHING);
            case CORRUPT_STREAMS -> new Flood(victim.peers(), 8, stream("msgappv2", new byte[] {-1}), NOTHING);
            case EMPTY_ENTRIES -> new Flood(victim.peers(), 2, post("/raft", Requests.emptyEntries(), 0), NOTHING);
            case EMPTY_APPENDS -> new Flood(victim.peers(), 2, stream("msgappv2", Requests.emptyAppends()), NOTHING);
            case UNKNOWN_FIELDS -> new Flood(victim.peers(), 2, stream("message", Requests.unknownFields()), NOTHING);
            case SMALL_SNAPSHOTS ->
                new Flood(victim.peers(), 8, post("/raft/snapshot", Requests.snapshot(), 0), NOTHING);
            case UNFINISHED_POSTS -> new Flood(victim.peers(), 80, post("/raft", new byte[4 << 20], 1), NOTHING);
            case HEARTBEATS -> new Flood(victim.peers(), 1, endless("/raft/stream/msgappv2"), Requests.heartbeats());
            case SMALL_CHUNKS -> new Flood(victim.peers(), 1, endless("/raft/stream/msgappv2"), Requests.smallChunks());
            case SILENT_AT_NODE -> Crowd.everySecond(victim.node(), nCopies(1_000, NOTHING), NOTHING);
            case SLOW_BODIES_AT_NODE ->
                Crowd.everySecond(victim.node(), nCopies(64, endless("/v1/messages")), ONE_BYTE);
            case UNREAD_TAPS ->
                Crowd.deaf(victim.node(), nCopies(32, bytes("GET /v1/tap HTTP/1.1\r\nHost: localhost\r\n\r\n")));
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
