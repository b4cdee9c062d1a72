package dev.rafthttp.kvstore.store;

class MemoryDiskTest extends MemberDiskTest {
    @Override
    MemberDisk newDisk() {
        return new MemoryDisk(models);
    }
}
