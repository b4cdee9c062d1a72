package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"os"
	"path/filepath"
)

// A record's header contains the length of the content, the checksum of the content, and the checksum of those eight
// bytes. The second checksum exposes a damaged length, and is never valid for a run of zeros.
const headerBytes = 12

func appendRecord(data, content []byte) ([]byte, error) {
	if uint64(len(content)) > math.MaxUint32 {
		return data, fmt.Errorf("record is too large: %d bytes (limit 4 GiB)", len(content))
	}
	start := len(data)
	data = binary.BigEndian.AppendUint32(data, uint32(len(content)))
	data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(content))
	data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data[start:]))
	return append(data, content...), nil
}

// readHeader returns the size of the record at the start of data, including its header, if the header is intact.
func readHeader(data []byte) (size int, ok bool) {
	if len(data) < headerBytes || crc32.ChecksumIEEE(data[:8]) != binary.BigEndian.Uint32(data[8:]) {
		return 0, false
	}
	return headerBytes + int(binary.BigEndian.Uint32(data)), true
}

// readRecord returns the content of the record at the start of data, if the record is intact.
func readRecord(data []byte) (content []byte, ok bool) {
	size, ok := readHeader(data)
	if !ok || size > len(data) || crc32.ChecksumIEEE(data[headerBytes:size]) != binary.BigEndian.Uint32(data[4:]) {
		return nil, false
	}
	return data[headerBytes:size], true
}

// isTornTail reports whether no intact record follows the bad record at the start of data.
func isTornTail(data []byte) bool {
	// Skip the content if its length is known, because a client's value may itself look like a record.
	size, _ := readHeader(data)
	for offset := size; offset < len(data); offset++ {
		if _, ok := readRecord(data[offset:]); ok {
			return false
		}
	}
	return true
}

// ReplaceFile creates or replaces a file durably. A crash leaves either the previous state or the complete new file.
func ReplaceFile(path string, data []byte) error {
	file, err := os.OpenFile(path+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
