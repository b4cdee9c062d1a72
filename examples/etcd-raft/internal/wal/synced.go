package wal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
)

// The note is a file beside the log that says how much of the log has been synced. It is written after each sync, and
// never synced itself: a crash can leave an earlier note, which is still true, or a torn one, which fails its checksum.
const (
	noteSuffix = ".synced"
	noteBytes  = 16
)

// A note says that a log has been synced up to a length.
type note struct {
	// The checksum of the contents of the log's base. It identifies the log, because a compaction writes another base.
	base   uint32
	length uint64
}

// readNote returns the note of the log at path, or nil if it is missing or torn.
func readNote(path string) (*note, error) {
	data, err := os.ReadFile(path + noteSuffix)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	if len(data) < noteBytes || crc32.ChecksumIEEE(data[:12]) != binary.BigEndian.Uint32(data[12:]) {
		return nil, nil
	}
	return &note{base: binary.BigEndian.Uint32(data), length: binary.BigEndian.Uint64(data[4:])}, nil
}

func (n note) writeTo(file *os.File) error {
	data := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(make([]byte, 0, noteBytes), n.base), n.length)
	_, err := file.WriteAt(binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data)), 0)
	return err
}

// baseChecksum returns the checksum that identifies a log with an intact base. It omits the records' headers, because a
// CRC over data and its own CRC cancels out in part.
func baseChecksum(data []byte) (checksum uint32) {
	for range 1 + binary.BigEndian.Uint64(data[headerBytes:]) {
		size, _ := readHeader(data)
		checksum, data = crc32.Update(checksum, crc32.IEEETable, data[headerBytes:size]), data[size:]
	}
	return checksum
}
