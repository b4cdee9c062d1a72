package sidecar

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"math/rand"
	"slices"
	"testing"
	"testing/iotest"
)

func TestSnapshotDataDoesNotWaitForFullChunk(t *testing.T) {
	r := newRig(t)
	r.open()
	r.sendSnapshot(context.Background(), io.MultiReader(bytes.NewBufferString("first"), stalledReader(t)))
	transfer := r.accept()
	transfer.expect(fromNodeSendSnapshot)
	transfer.send(toNodeReady, nil)

	kind, body := transfer.read()

	equal(t, kind, fromNodeChunk)
	equal(t, string(body), "first")
}

// fetched returns the reader for data that arrives in chunks of several sizes.
func fetched(data []byte, offeredSize int) io.Reader {
	var frames []byte
	for part := range slices.Chunk(data, 400_000) {
		for _, chunk := range [][]byte{part[:len(part)/4], nil, part[len(part)/4:]} {
			frames = append(frames, encodeFrame(toNodeChunk, chunk)...)
		}
	}
	input := bufio.NewReaderSize(bytes.NewReader(append(frames, endFrame...)), bufferBytes)
	return &chunkReader{conn: &conn{r: input, maxFrame: baseFrameBytes}, size: int64(offeredSize)}
}

func TestCopyContinuesAfterReadAndChecksSize(t *testing.T) {
	data := make([]byte, 1_000_000)
	rand.New(rand.NewSource(1)).Read(data)
	check(t, iotest.TestReader(fetched(data, len(data)), data))

	var received bytes.Buffer
	reader := fetched(data, len(data))
	_, err := io.CopyN(&received, reader, 10)
	check(t, err)
	rest, err := io.Copy(&received, reader)
	check(t, err)
	equal(t, rest, int64(len(data)-10))
	equal(t, bytes.Equal(received.Bytes(), data), true)

	_, err = io.Copy(io.Discard, fetched(data, len(data)+1))
	contains(t, err, "ended after 1000000 of 1000001 bytes")
	_, err = io.Copy(io.Discard, fetched(data, len(data)-1))
	contains(t, err, "exceeds the offered size")
}
