package dev.rafthttp.internal.snapshot.receive;

import static dev.rafthttp.testkit.FileOperation.sync;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.protocol.UploadResponse.Accepted;
import dev.rafthttp.internal.protocol.UploadResponse.Status;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.FileOperation;
import dev.rafthttp.testkit.FileOperation.Kind;
import dev.rafthttp.testkit.ManualExecutor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the receiver's guarantees and limits with requests that our own sender would not make. */
class InboundUploadTest {
    private static final int QUOTA = 16 << 20;
    private static final Duration SLOW_SYNC = ofSeconds(20);
    private static final ByteString DATA = ByteString.copyFromUtf8("the state machine");
    private static final Message MESSAGE = UploadFixture.message(5);
    private static final ByteString CONTENT = content(MESSAGE);

    private UploadFixture receiver = new UploadFixture(QUOTA);

    @AfterEach
    void close() throws IOException {
        receiver.close();
    }

    @Test
    void shouldDiscardContentThatFailsVerification() throws IOException {
        String id = offer(5, CONTENT.size()).id();
        part(id, 0, CONTENT);

        assertRejected(request(new Complete(id, CONTENT.size(), digest(DATA))), RejectionReason.DIGEST_MISMATCH);

        assertThat(receiver.received).isEmpty();
        assertThat(receiver.files()).isEmpty();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows cannot sync directories")
    void shouldMakeSnapshotDurableBeforeDeliveringIt(@TempDir Path directory) throws IOException {
        receiver.close();
        receiver = new UploadFixture(directory);
        Path file = pathOf(receiver.sender.id(), 0, 5);

        List<FileOperation> operations = FileOperation.record(directory, () -> upload(CONTENT));

        // The fixture's receiver reads the file under its new name. The second sync follows the message's removal.
        assertThat(operations.stream()
                        .takeWhile(
                                each -> each.kind() != Kind.READ || each.path().equals(file))
                        .filter(each -> each.kind() != Kind.READ))
                .endsWith(new FileOperation(Kind.WRITE, file), sync(file), sync(directory), sync(file));
        assertThat(receiver.received).containsExactly(DATA);
    }

    @Test
    void shouldRejectContentBeyondDeclaredSize() throws IOException {
        String id = offer(5, 2L * DATA.size() - 1).id();
        assertThat(part(id, 0, DATA)).isEqualTo(Status.DONE);

        assertRejected(part(id, DATA.size(), DATA), RejectionReason.INVALID_UPLOAD);

        assertThat(receiver.files()).isEmpty();
    }

    @Test
    void shouldLimitSizeOfMessage() throws IOException {
        Message large = withContext(2000);
        configure(config -> config.maxMessageBytes(large.getSerializedSize()));

        assertRejected(upload(content(withContext(2001))), RejectionReason.SNAPSHOT_NO_MESSAGE);
        assertThat(upload(content(large))).isEqualTo(Status.DONE);
    }

    @Test
    void shouldChargeMessageToQuotaUntilNodeResponds() {
        Quota quota = receiver.environment.memory().unauthenticatedRequests();
        CompletableFuture<Void> accepted = new CompletableFuture<>();
        receiver.accepted = accepted;

        assertThat(upload(content(withContext(2 * Quota.FREE_BYTES)))).isEqualTo(Status.WAITING);
        assertThat(quota.usedBytes()).isPositive();
        accepted.complete(null);
        receiver.pass(ZERO);

        assertThat(quota.usedBytes()).isZero();
    }

    @Test
    void shouldCountDamagedBlockAndKeepEarlierOnes() {
        String id = offer(5, CONTENT.size()).id();
        part(id, 0, DATA);
        byte[] damaged = TestSnapshots.partBody(new byte[] {1, 2, 3});
        damaged[damaged.length - 1] ^= 1;

        assertRejected(
                request(new PartData(id, DATA.size(), 0, ByteBuffer.wrap(damaged), true)),
                RejectionReason.CHECKSUM_MISMATCH);

        assertThat(receiver.sender
                        .status()
                        .lanes()
                        .get(Lane.PIPELINE)
                        .encoding()
                        .checksumMismatches())
                .isOne();
        assertThat(offer(5, CONTENT.size()).offset()).isEqualTo(DATA.size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"cancel", "offer", "part"})
    void shouldFreeBufferOfInterruptedPart(String next) {
        String id = offer(5, 1 << 20).id();
        byte[] block = TestSnapshots.partBody(new byte[60_000]);
        request(new PartData(id, 0, 0, ByteBuffer.wrap(Arrays.copyOf(block, block.length - 1)), false));
        assertThat(receiver.environment.memory().usedBytes()).isPositive();

        switch (next) {
            case "cancel" -> request(new Cancel(id));
            case "offer" -> offer(5, 1 << 20);
            default -> part(id, 0, DATA);
        }

        assertThat(receiver.environment.memory().usedBytes()).isZero();
    }

    @Test
    void shouldDeleteGroupsUnusedFilesBeforeNodeResponds() throws IOException {
        MemberId other = new MemberId(3);
        List<Path> ofGroup =
                List.of(writePartialFile(other, 0, 4), writePartialFile(other, 0, 5), writePartialFile(other, 0, 6));
        Path ofOtherGroup = writePartialFile(other, 1, 4);
        receiver.restart();
        receiver.accepted = new CompletableFuture<>();

        assertThat(upload(CONTENT)).isEqualTo(Status.WAITING);

        assertThat(receiver.files()).contains(ofOtherGroup).doesNotContainAnyElementsOf(ofGroup);
    }

    /** The new offer is for group 0 and index 5. The last term is the largest unsigned one. */
    @ParameterizedTest
    @CsvSource({
        // The earlier upload's group, term and index, and the new offer's term.
        "0, 1, 6, 2, true",
        "0, 2, 4, 2, true",
        "0, 2, 5, 2, false",
        "0, 2, 6, 2, false",
        "0, 0, 4, 2, true",
        "0, 0, 5, 2, false",
        "0, 2, 4, 0, true",
        "0, 2, 6, 0, false",
        "1, 1, 4, 2, false",
        "1, 3, 6, 2, false",
        "0, 1, 6, -1, true",
    })
    void shouldSuspendOnlyObsoleteUploadWhenOfferArrives(
            long group, long term, long index, long newTerm, boolean isObsolete) {
        Peer other = receiver.newPeer(3);
        String id = ((Accepted) request(other, new Offer(group, term, 0, index, 100, false))).id();
        request(other, partData(id, 0, DATA));

        assertThat(offerInTerm(receiver.sender, newTerm, 5, 100)).isInstanceOf(Accepted.class);

        assertThat(request(other, partData(id, DATA.size(), DATA)) instanceof Rejection)
                .isEqualTo(isObsolete);
        assertThat(pathOf(other.id(), group, index))
                .as("until its space is needed")
                .exists();
    }

    @Test
    void shouldGiveDeposedLeadersSpaceToItsSuccessor() {
        Peer deposed = receiver.newPeer(3);
        String id = ((Accepted) offerInTerm(deposed, 1, 5, QUOTA)).id();
        request(deposed, partData(id, 0, DATA));

        assertThat(offerInTerm(receiver.sender, 2, 5, QUOTA)).isInstanceOf(Accepted.class);

        assertThat(pathOf(deposed.id(), 0, 5)).doesNotExist();
        assertRejected(offerInTerm(deposed, 1, 5, QUOTA), RejectionReason.OBSOLETE_UPLOAD);
    }

    @ParameterizedTest
    @ValueSource(strings = {"delivered", "waiting", "canceled", "expired"})
    void shouldRejectLowerTermOnlyWhileHigherTermsUploadIsIncomplete(String outcome) {
        Peer other = receiver.newPeer(3);
        String id = ((Accepted) offerInTerm(receiver.sender, 9, 5, CONTENT.size())).id();
        part(id, 0, CONTENT);
        assertRejected(offerInTerm(other, 8, 6, 100), RejectionReason.OBSOLETE_UPLOAD);

        receiver.accepted = outcome.equals("waiting") ? new CompletableFuture<>() : receiver.accepted;
        switch (outcome) {
            case "canceled" -> request(new Cancel(id));
            case "expired" -> receiver.pass(ofSeconds(40));
            default -> request(new Complete(id, CONTENT.size(), digest(CONTENT)));
        }

        assertThat(offerInTerm(other, 8, 6, 100)).isInstanceOf(Accepted.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldResumeInNewTermWhenSenderIsReelected(boolean wasSuspended) {
        Peer interim = receiver.newPeer(3);
        part(((Accepted) offerInTerm(receiver.sender, 1, 5, 100)).id(), 0, DATA);
        if (wasSuspended) {
            offerInTerm(interim, 2, 6, 100);
        }

        Accepted resumed = (Accepted) offerInTerm(receiver.sender, 3, 5, 100);

        assertThat(resumed.offset()).isEqualTo(DATA.size());
        assertRejected(offerInTerm(interim, 2, 6, 100), RejectionReason.OBSOLETE_UPLOAD);
        assertThat(part(resumed.id(), DATA.size(), DATA)).isEqualTo(Status.DONE);
    }

    @ParameterizedTest
    @CsvSource({"0, 4, true", "2, 4, true", "2, 5, false"})
    void shouldDeleteObsoleteUploadThatWasOfferedLaterBeforeDelivery(long term, long index, boolean isObsolete) {
        Peer other = receiver.newPeer(3);
        String id = ((Accepted) offerInTerm(receiver.sender, 2, 5, CONTENT.size())).id();
        request(other, partData(((Accepted) offerInTerm(other, term, index, 100)).id(), 0, DATA));
        List<Boolean> existed = new ArrayList<>();
        receiver.onDelivery = () -> existed.add(Files.exists(pathOf(other.id(), 0, index)));

        part(id, 0, CONTENT);
        assertThat(request(new Complete(id, CONTENT.size(), digest(CONTENT)))).isEqualTo(Status.DONE);

        assertThat(existed).containsExactly(!isObsolete);
    }

    @Test
    void shouldKeepOtherUploadsWhenVerificationFails() throws IOException {
        Path older = writePartialFile(new MemberId(3), 0, 4);
        String id = offer(5, CONTENT.size()).id();
        part(id, 0, CONTENT);

        request(new Complete(id, CONTENT.size(), digest(DATA)));

        assertThat(receiver.files()).containsExactly(older);
    }

    /** MicroRaft's chunks share a term and an index. Behind a buffering proxy, a slow one is silent for whole parts. */
    @Test
    void shouldCompleteSilentChunkBesideRepeatedFastOnes() {
        Peer slow = receiver.newPeer(3);
        ByteString content = content(MESSAGE.toBuilder().setFrom(3).build());
        String id = ((Accepted) offerInTerm(slow, 0, 5, content.size())).id();

        for (int i = 0; i < 3; i++) {
            receiver.pass(ofSeconds(5));
            assertThat(upload(CONTENT)).isEqualTo(Status.DONE);
        }

        assertThat(request(slow, partData(id, 0, content))).isEqualTo(Status.DONE);
        assertThat(request(slow, new Complete(id, content.size(), digest(content))))
                .isEqualTo(Status.DONE);
    }

    @Test
    void shouldLimitPartialFilesOfEachSender() throws IOException {
        Path ofOther = writePartialFile(new MemberId(3), 0, 1);
        List<Path> own = new ArrayList<>();
        for (int index = 10; index <= 10 + SnapshotLimits.MAX_PER_GROUP; index++) {
            own.add(writePartialFile(receiver.sender.id(), 0, index));
        }
        receiver.restart();

        offer(5, 1);

        assertThat(receiver.files())
                .contains(ofOther)
                .containsAll(own.subList(1, own.size()))
                .doesNotContain(own.get(0));
    }

    @Test
    void shouldSuspendIdlestUploadWhenSenderExceedsItsTransfers() {
        List<String> ids = new ArrayList<>();
        for (int group = 0; group <= SnapshotLimits.MAX_PER_GROUP; group++) {
            ids.add(((Accepted) request(new Offer(group, 0, 0, 5, 100, false))).id());
            receiver.pass(ofSeconds(1));
        }

        assertThat(receiver.sender.status().snapshots()).hasSize(SnapshotLimits.MAX_PER_GROUP);
        assertRejected(part(ids.get(0), 0, DATA), RejectionReason.UNKNOWN_UPLOAD);
        assertThat(part(ids.get(1), 0, DATA)).isEqualTo(Status.DONE);
    }

    @Test
    void shouldForgetIdleUploadButKeepItsContent() throws IOException {
        configure(config -> config.snapshotTimeout(ofSeconds(20)));
        String id = offer(5, CONTENT.size()).id();
        part(id, 0, DATA);

        receiver.pass(ofSeconds(19));
        assertThat(receiver.uploads.knows(receiver.sender, id)).isTrue();
        receiver.pass(ofSeconds(7));

        assertThat(receiver.uploads.knows(receiver.sender, id)).isFalse();
        assertThat(receiver.sender.status().snapshots()).isEmpty();
        assertThat(offer(5, CONTENT.size()).offset()).isEqualTo(DATA.size());
    }

    @Test
    void shouldRejectOfferWhenAnotherGroupHasReservedItsSpace() {
        Offer first = new Offer(1, 0, 0, 5, QUOTA / 2 + 1, false);
        part(((Accepted) request(first)).id(), 0, DATA);

        assertRejected(request(new Offer(2, 0, 0, 5, QUOTA / 2, false)), RejectionReason.INSUFFICIENT_STORAGE);

        assertThat(request(new Offer(3, 0, 0, 5, QUOTA / 2 - 1, false))).isInstanceOf(Accepted.class);
        assertThat(((Accepted) request(first)).offset()).isEqualTo(DATA.size());
    }

    @Test
    void shouldReleaseFilesWhenClosed() throws IOException {
        offer(4, 100);
        part(offer(5, 100).id(), 0, DATA);

        receiver.uploads.close();
        receiver.pass(ZERO);

        assertThat(receiver.sender.status().snapshots()).isEmpty();
        assertThat(receiver.files()).containsExactly(pathOf(receiver.sender.id(), 0, 5));
        receiver.reserve(QUOTA);
        assertThat(receiver.files()).as("after reclaiming the space").isEmpty();
    }

    @Test
    void shouldEndUploadOfRemovedPeer() {
        String id = offer(5, 100).id();
        receiver.sender.close();
        Peer addedAgain = receiver.newPeer();

        assertRejected(request(addedAgain, partData(id, 0, DATA)), RejectionReason.UNKNOWN_UPLOAD);
    }

    @Test
    void shouldNotDeliverUploadToLaterNode() {
        String id = offer(5, CONTENT.size()).id();
        part(id, 0, CONTENT);

        receiver.environment.node().replace(PeerFixture.node(receiver.member.raft));

        assertThat(request(new Complete(id, CONTENT.size(), digest(CONTENT)))).isInstanceOf(Rejection.class);
        assertThat(receiver.received).isEmpty();
        assertThat(offer(5, CONTENT.size()).offset()).isEqualTo(CONTENT.size());
    }

    @Test
    void shouldRejectGroupWhenGroupsAreDisabled() throws IOException {
        configure(config -> config.groups(false));

        assertRejected(request(new Offer(7, 0, 0, 5, 100, false)), RejectionReason.INVALID_UPLOAD);
        assertThat(upload(CONTENT)).isEqualTo(Status.DONE);
    }

    @Test
    void shouldReceiveOtherUploadWhileOneIsBlockedOnDisk() {
        ManualExecutor threads = new ManualExecutor();
        List<UploadResponse> responses = new ArrayList<>();
        String blocked = ((Accepted) request(new Offer(1, 0, 0, 5, 100, false))).id();
        String id = offer(5, CONTENT.size()).id();
        receiver.executor = threads;
        receiver.onFreeBytes = () -> {
            // This call does not return until the other threads have nothing left to do.
            receiver.onFreeBytes = () -> {};
            receiver.uploads.handle(receiver.sender, partData(id, 0, CONTENT), responses::add);
            receiver.uploads.handle(receiver.sender, new Complete(id, CONTENT.size(), digest(CONTENT)), responses::add);
            receiver.uploads.handle(receiver.sender, new Offer(2, 0, 0, 5, 100, false), responses::add);
            threads.runAll();
            responses.add(Status.PENDING);
        };

        receiver.uploads.handle(receiver.sender, partData(blocked, 0, DATA), response -> {});
        threads.runAll();

        assertThat(responses).hasSize(4).endsWith(Status.PENDING).noneMatch(Rejection.class::isInstance);
        assertThat(receiver.received).containsExactly(DATA);
    }

    @Test
    void shouldDeliverOtherGroupWhileSupersededUploadIsSyncing() {
        beginSlowSync(receiver.newPeer(3), 1);
        assertThat(request(new Offer(1, 2, 0, 6, 100, false))).isInstanceOf(Accepted.class);

        assertThat(upload(CONTENT)).isEqualTo(Status.DONE);
    }

    @Test
    void shouldAnswerPendingUntilSupersededUploadHasFreedItsSpace() {
        Peer deposed = receiver.newPeer(3);
        beginSlowSync(deposed, 0);

        assertThat(offerInTerm(receiver.sender, 2, 6, QUOTA)).isEqualTo(Status.PENDING);
        assertThat(offerInTerm(receiver.sender, 2, 6, QUOTA)).isEqualTo(Status.PENDING);
        receiver.pass(SLOW_SYNC);

        assertThat(offerInTerm(receiver.sender, 2, 6, QUOTA)).isInstanceOf(Accepted.class);
        assertThat(pathOf(deposed.id(), 0, 5)).doesNotExist();
    }

    @Test
    void shouldRejectOfferAtOnceWhenSupersededUploadCannotFreeEnough() {
        beginSlowSync(receiver.newPeer(3), 0);

        assertRejected(offerInTerm(receiver.sender, 2, 6, QUOTA + 1), RejectionReason.INSUFFICIENT_STORAGE);
    }

    @Test
    void shouldAskForNewOfferWhenPartNeedsSpaceOfSupersededUpload() throws IOException {
        ByteString large = ByteString.copyFrom(new byte[7 << 20]);
        Offer offer = new Offer(1, 0, 0, 5, large.size(), false);
        String id = ((Accepted) request(offer)).id();
        beginSlowSync(receiver.newPeer(3), 0, QUOTA - large.size());
        offerInTerm(receiver.sender, 2, 6, 100);
        // Only other code can take space that is reserved.
        Files.write(receiver.store.directory().resolve("state"), new byte[2 << 20]);

        assertRejected(part(id, 0, large), RejectionReason.SNAPSHOTS_TOO_MANY);
        assertThat(request(offer)).isEqualTo(Status.PENDING);
        receiver.pass(SLOW_SYNC);

        Accepted resumed = (Accepted) request(offer);
        assertThat(resumed.offset()).isPositive();
        assertThat(part(resumed.id(), resumed.offset(), large.substring((int) resumed.offset())))
                .isEqualTo(Status.DONE);
    }

    @Test
    void shouldResumeOnlyAfterPreviousUploadHasClosedFile() {
        beginSlowSync(receiver.sender, 0);
        offerInTerm(receiver.newPeer(3), 2, 6, 100);

        assertThat(offerInTerm(receiver.sender, 3, 5, QUOTA)).isEqualTo(Status.PENDING);
        receiver.pass(SLOW_SYNC);

        assertThat(((Accepted) offerInTerm(receiver.sender, 3, 5, QUOTA)).offset())
                .isEqualTo(StagingDirectory.STRIDE_BYTES);
    }

    @Test
    void shouldDeliverOnlyAfterSupersededUploadOfGroupIsDeleted() {
        Peer deposed = receiver.newPeer(3);
        beginSlowSync(deposed, 0);
        List<Boolean> existed = new ArrayList<>();
        receiver.onDelivery = () -> existed.add(Files.exists(pathOf(deposed.id(), 0, 5)));
        String id = ((Accepted) offerInTerm(receiver.sender, 2, 5, CONTENT.size())).id();
        part(id, 0, CONTENT);
        Complete complete = new Complete(id, CONTENT.size(), digest(CONTENT));

        assertThat(request(complete)).isEqualTo(Status.PENDING);
        receiver.pass(SLOW_SYNC);

        assertThat(request(complete)).isEqualTo(Status.DONE);
        assertThat(existed).containsExactly(false);
    }

    @Test
    void shouldConfirmCancellationOnlyAfterFileIsDeleted() throws IOException {
        Cancel cancel = new Cancel(beginSlowSync(receiver.sender, 0));

        assertThat(request(cancel)).isEqualTo(Status.PENDING);
        receiver.pass(SLOW_SYNC);

        assertThat(request(cancel)).isEqualTo(Status.DONE);
        assertThat(receiver.files()).isEmpty();
    }

    /** The members behind a relay share its directory. The other member's first attempt ends while it is pending. */
    @Test
    void shouldTakeTurnsWhenTwoTransportsReceiveSameSnapshot() {
        Uploads first = receiver.uploads;
        Uploads second = new Uploads(receiver.environment, receiver.directory);
        second.start();
        String id = offer(5, CONTENT.size()).id();
        part(id, 0, CONTENT);
        receiver.uploads = second;
        assertThat(offerInTerm(receiver.sender, 0, 5, CONTENT.size())).isEqualTo(Status.PENDING);
        offer(6, 100);
        receiver.accepted = new CompletableFuture<>();

        receiver.uploads = first;
        assertThat(request(new Complete(id, CONTENT.size(), digest(CONTENT)))).isEqualTo(Status.WAITING);
        receiver.uploads = second;
        assertThat(upload(CONTENT)).isEqualTo(Status.WAITING);

        assertThat(receiver.received).containsExactly(DATA, DATA);
    }

    @Test
    void shouldListDirectoryOnlyInPeriodicCleanupWhenThereIsNoQuota() throws IOException {
        receiver.close();
        receiver = new UploadFixture(Long.MAX_VALUE);
        Path older = writePartialFile(new MemberId(3), 0, 4);
        receiver.restart();
        receiver.pass(ofSeconds(1));
        FileTime listed = lastListing();

        assertThat(upload(CONTENT)).isEqualTo(Status.DONE);

        assertThat(older).doesNotExist();
        assertThat(lastListing()).isEqualTo(listed);
        receiver.pass(ofSeconds(60));
        assertThat(lastListing()).isGreaterThan(listed);
    }

    @Test
    void shouldCountFilesOfOtherCodeAgainstQuota() throws IOException {
        receiver.pass(ofSeconds(1));
        Path stored = Files.write(receiver.store.directory().resolve("own"), new byte[1]);
        writePartialFile(new MemberId(3), 1, 4);
        assertRejected(offerInTerm(receiver.sender, 1, 5, QUOTA), RejectionReason.INSUFFICIENT_STORAGE);

        Files.delete(stored);

        assertThat(offerInTerm(receiver.sender, 1, 5, QUOTA)).isInstanceOf(Accepted.class);
    }

    private FileTime lastListing() throws IOException {
        return (FileTime) Files.getAttribute(receiver.store.directory(), "lastAccessTime");
    }

    /** Uploads enough in term 1 to start a background sync, which takes {@link #SLOW_SYNC}. Returns the upload's ID. */
    private String beginSlowSync(Peer sender, long group) {
        return beginSlowSync(sender, group, QUOTA);
    }

    private String beginSlowSync(Peer sender, long group, long length) {
        ByteString stride = ByteString.copyFrom(new byte[(int) StagingDirectory.STRIDE_BYTES]);
        String id = ((Accepted) request(sender, new Offer(group, 1, 0, 5, length, false))).id();
        receiver.uploads.handle(sender, partData(id, 0, stride), response -> {});
        // The write has been submitted, and it submits only the sync.
        receiver.taskDelayNanos = SLOW_SYNC::toNanos;
        receiver.pass(ZERO);
        receiver.taskDelayNanos = () -> 0;
        return id;
    }

    private void configure(UnaryOperator<TestConfig> changes) throws IOException {
        receiver.close();
        receiver = new UploadFixture(QUOTA, changes);
    }

    private static Message withContext(int bytes) {
        return MESSAGE.toBuilder()
                .setContext(ByteString.copyFrom(new byte[bytes]))
                .build();
    }

    private static ByteString content(Message message) {
        return DATA.concat(UploadFixture.trailer(message));
    }

    private static String digest(ByteString bytes) {
        return TestSnapshots.digest(bytes.toByteArray());
    }

    private Path pathOf(MemberId sender, long group, long index) {
        try {
            return receiver.directory.pathOf(sender, new Offer(group, 0, 0, index, 0, false));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Each file is newer than the previous one. */
    private Path writePartialFile(MemberId sender, long group, long index) throws IOException {
        receiver.pass(ofSeconds(1));
        return Files.write(pathOf(sender, group, index), DATA.toByteArray());
    }

    /** Returns the response to the completion. */
    private UploadResponse upload(ByteString content) {
        String id = offer(5, content.size()).id();
        assertThat(part(id, 0, content)).isEqualTo(Status.DONE);
        return request(new Complete(id, content.size(), digest(content)));
    }

    private Accepted offer(long index, long length) {
        return (Accepted) request(new Offer(0, 0, 0, index, length, false));
    }

    private UploadResponse offerInTerm(Peer sender, long term, long index, long length) {
        return request(sender, new Offer(0, term, 0, index, length, false));
    }

    private UploadResponse part(String id, long offset, ByteString content) {
        return request(partData(id, offset, content));
    }

    private static PartData partData(String id, long offset, ByteString content) {
        return new PartData(id, offset, 0, ByteBuffer.wrap(TestSnapshots.partBody(content.toByteArray())), true);
    }

    private UploadResponse request(UploadRequest request) {
        return request(receiver.sender, request);
    }

    private UploadResponse request(Peer sender, UploadRequest request) {
        List<UploadResponse> responses = new ArrayList<>();
        receiver.uploads.handle(sender, request, responses::add);
        receiver.pass(ZERO);
        if (responses.isEmpty()) {
            receiver.pass(ofSeconds(1));
        }
        assertThat(responses).hasSize(1);
        return responses.get(0);
    }

    private static void assertRejected(UploadResponse response, RejectionReason reason) {
        assertThat(response)
                .isInstanceOfSatisfying(
                        Rejection.class,
                        rejected -> assertThat(rejected.reason()).isEqualTo(reason));
    }
}
