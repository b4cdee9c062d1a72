package dev.rafthttp.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * No thread that carries messages blocks. A write to a socket blocks only when a client does not read, so a running test seldom
 * sees it. This one therefore finds every call that can block, and accepts it only in classes that run on other threads.
 */
class BlockingCallsTest {
    private static final Pattern BLOCKING = Pattern.compile(String.join(
            "|",
            "jakarta\\.servlet\\.[\\w.]*\\.(getOutputStream|getWriter|flushBuffer|sendError|sendRedirect|getReader)",
            "org\\.eclipse\\.jetty\\.util\\.(Blocker|FutureCallback|FuturePromise).*",
            "org\\.eclipse\\.jetty\\..*\\.(asInputStream|asOutputStream)",
            "java\\.lang\\.(Thread\\.(sleep|join)|Object\\.wait)",
            "java\\.util\\.concurrent\\.[\\w.]*(Future\\.(get|join)|\\.(await\\w*|acquire|park\\w*|timedWait)|BlockingQueue\\.(put|take))",
            "java\\.net\\.InetAddress\\.get(All)?ByName",
            "java\\.nio\\.(file\\.Files|channels\\.FileChannel)\\..*",
            "java\\.io\\.PrintStream\\..*",
            "dev\\.rafthttp\\.internal\\.util\\.(SafeFiles\\..*|TokenFile\\.get)"));

    /** The classes that may block, by the threads on which they do. */
    private static final Map<String, List<String>> ALLOWED = Map.of(
            "the thread that starts or closes the process",
            List.of(
                    "InFlightPosts",
                    "ApiServer",
                    "ApiToken",
                    "CloseDeadline",
                    "DashboardFiles",
                    "Drain",
                    "FaultScript",
                    "DirectoryLock",
                    "Folders",
                    "Frontend",
                    "HttpUrl",
                    "LoopbackUrls",
                    "MemberProxies",
                    "ScriptRun",
                    "TransportThreads",
                    "UnixListener"),
            "threads of the HTTP API",
            List.of(
                    "JsonFile",
                    "OpenSnapshotData",
                    "Places",
                    "SnapshotsApi",
                    "SourceFolder",
                    "SpoolFolder",
                    "TokenFile"),
            "the caller that hands over a snapshot's file",
            List.of("SeekableData"),
            "a thread of the pool for each snapshot, of which there are at most 32",
            List.of(
                    "FileSnapshotStore",
                    "ReceivedSnapshots",
                    "SafeFiles",
                    "SnapshotReceiver",
                    "SnapshotStore",
                    "SpooledData"),
            "one thread of the pool at a time",
            List.of("InboundUpload", "PartialFile", "PeerAddresses", "TlsLoader", "UploadFolder"),
            "the relay's thread for the membership, or the one that starts the relay",
            List.of("IdentityLookup", "MembershipWatcher", "UplinkDirectory"),
            "the callback's own threads",
            List.of("CallbackPoster"),
            "none: an IP literal",
            List.of("CertificateNames"));

    @Test
    void shouldBlockOnlyOnThreadsThatCarryNoMessages() {
        Set<ShippedModule> modules = EnumSet.of(
                ShippedModule.CORE,
                ShippedModule.CLIENT,
                ShippedModule.SERVER,
                ShippedModule.METRICS,
                ShippedModule.SAFETY,
                ShippedModule.ADMIN,
                ShippedModule.SIDECAR,
                ShippedModule.RELAY);
        List<String> allowed = ALLOWED.values().stream().flatMap(List::stream).toList();

        assertThat(ShippedModule.CLASSES.that(ShippedModule.in(modules)).stream()
                        .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                        .filter(call -> BLOCKING.matcher(call.getTargetOwner().getName() + "." + call.getName())
                                .matches())
                        .filter(call -> !allowed.contains(
                                call.getSourceCodeLocation().getSourceFileName().replace(".java", "")))
                        .map(JavaAccess::getDescription))
                .isEmpty();
    }
}
