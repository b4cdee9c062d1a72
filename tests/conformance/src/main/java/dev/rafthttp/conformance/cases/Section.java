package dev.rafthttp.conformance.cases;

/** The sections of docs/reference/protocol.md that test cases refer to. */
public enum Section {
    MESSAGES("2. Messages"),
    MESSAGE_FRAMES("3. Message frames"),
    MSGAPP_FRAMES("4. msgappv2 frames"),
    LIMITS("5. Limits and corrupt frames"),
    HEADERS("6. Requests and headers"),
    CHECKS("7. Checks and rejections"),
    STREAMS("9. Streams"),
    ETCD_DIALECT("10. etcd's dialect"),
    PUSH_DIALECT("11. The push dialect"),
    ACKNOWLEDGEMENTS("12. Acknowledgements"),
    NEGOTIATION("13. Negotiation"),
    BATCHES("14. Batches"),
    RENEWAL("15. Renewal"),
    POSTS("16. Posts"),
    SNAPSHOTS("17. Snapshots"),
    PROBES("18. Probes and other paths"),
    TIMEOUTS("19. Timeouts");

    private final String heading;

    Section(String heading) {
        this.heading = heading;
    }

    /** Returns the section number and title as they appear in the specification. */
    public String heading() {
        return heading;
    }
}
