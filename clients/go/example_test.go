package sidecar_test

import (
	"context"
	"fmt"
	"io"
	"log"

	"rafthttp.dev/sidecar"
)

// printer is a handler that prints what it receives. A real one would pass it to Raft.
type printer struct{}

func (printer) Receive(_ context.Context, m sidecar.Message) error {
	fmt.Printf("%d bytes from member %x\n", len(m.Raftpb), m.Member)
	return nil
}

func (printer) ReceiveSnapshot(_ context.Context, s sidecar.Snapshot) error {
	n, err := io.Copy(io.Discard, s.Data)
	fmt.Printf("snapshot of %d bytes from member %x\n", n, s.Member)
	return err
}

// Send never blocks or fails. What cannot be sent, here because no sidecar is running, is reported as a loss.
func ExampleClient_Send() {
	losses := make(chan sidecar.Loss)
	client, err := sidecar.Start(sidecar.Config{
		URL:     "unix:/run/example/sidecar.sock",
		Member:  1,
		Cluster: 1,
		OnLoss:  func(loss sidecar.Loss) { losses <- loss },
	}, printer{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	heartbeat := []byte{0x08, 8, 0x10, 2, 0x18, 1} // type: MsgHeartbeat, to: 2, from: 1
	client.Send(sidecar.Message{Member: 2, Raftpb: heartbeat})

	loss := <-losses
	fmt.Println(loss.Member, loss.Reason)
	// Output: 2 no_session
}

// A client stops when it is closed, when its member is removed, or when the sidecar belongs to another member.
func ExampleClient_Done() {
	client, err := sidecar.Start(sidecar.Config{URL: "unix:/run/example/sidecar.sock", Member: 1, Cluster: 1}, printer{})
	if err != nil {
		log.Fatal(err)
	}
	go client.Close()

	<-client.Done()
	fmt.Println(client.Err())
	// Output: sidecar: client closed
}
