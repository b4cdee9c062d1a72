package main

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// A disk keeps in one file what Raft must not forget. Each record is its length, its checksum, and a raftpb.Message that has new
// entries and, as its Term, Vote and Commit, the hard state. The first record may also have a snapshot.
type disk struct {
	*raft.MemoryStorage
	path string
	file *os.File
}

const headerBytes = 8

// openDisk reads the file. If the process ended while it wrote a record, that is cut off.
func openDisk(folder string) *disk {
	must(0, os.MkdirAll(folder, 0o700))
	path := filepath.Join(folder, "log")
	d := &disk{raft.NewMemoryStorage(), path, must(os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600))}
	all, read := must(os.ReadFile(path)), 0
	for len(all)-read >= headerBytes {
		end := read + headerBytes + int(binary.BigEndian.Uint32(all[read:]))
		if end > len(all) || crc32.ChecksumIEEE(all[read+headerBytes:end]) != binary.BigEndian.Uint32(all[read+4:]) {
			break
		}
		record := &raftpb.Message{}
		must(0, proto.Unmarshal(all[read+headerBytes:end], record))
		if !raft.IsEmptySnap(record.Snapshot) {
			must(0, d.ApplySnapshot(record.Snapshot))
		}
		d.remember(record)
		read = end
	}
	must(0, d.file.Truncate(int64(read)))
	return d
}

func (d *disk) remember(record *raftpb.Message) {
	must(0, d.Append(record.Entries))
	must(0, d.SetHardState(&raftpb.HardState{Term: record.Term, Vote: record.Vote, Commit: record.Commit}))
}

// record has the hard state as it is now.
func (d *disk) record(entries []*raftpb.Entry) *raftpb.Message {
	state, _, err := d.InitialState()
	must(0, err)
	return &raftpb.Message{Term: proto.Uint64(state.GetTerm()), Vote: proto.Uint64(state.GetVote()),
		Commit: proto.Uint64(state.GetCommit()), Entries: entries}
}

// write keeps new entries and a new hard state, if there are any.
func (d *disk) write(state *raftpb.HardState, entries []*raftpb.Entry, mustSync bool) {
	if raft.IsEmptyHardState(state) && len(entries) == 0 {
		return
	}
	record := d.record(entries)
	if !raft.IsEmptyHardState(state) {
		record.Term, record.Vote, record.Commit = state.Term, state.Vote, state.Commit
	}
	write(d.file, record)
	if mustSync {
		must(0, d.file.Sync())
	}
	d.remember(record)
}

func write(file *os.File, record *raftpb.Message) {
	data := must(proto.Marshal(record))
	header := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(len(data))), crc32.ChecksumIEEE(data))
	must(file.Write(append(header, data...)))
}

// shorten replaces the file by one that has the snapshot and the entries after it.
func (d *disk) shorten(snapshot *raftpb.Snapshot) {
	var entries []*raftpb.Entry
	if next, last := snapshot.Metadata.GetIndex()+1, must(d.LastIndex()); last >= next {
		entries = must(d.Entries(next, last+1, 1<<62))
	}
	record := d.record(entries)
	record.Snapshot, record.Commit = snapshot, proto.Uint64(max(record.GetCommit(), snapshot.Metadata.GetIndex()))
	file := must(os.OpenFile(d.path+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND, 0o600))
	write(file, record)
	must(0, file.Sync())
	must(0, os.Rename(d.path+".new", d.path))
	must(0, d.file.Close())
	d.file = file
	folder := must(os.Open(filepath.Dir(d.path)))
	must(0, folder.Sync())
	must(0, folder.Close())
}
