// Command wan emulates a link that delays, drops and queues IP packets between two local addresses. It requires root
// but not netem, which many kernels lack. The link is removed when the process exits.
//
// The endpoints are NET.1 and NET.2. They reach each other as NET.130 and NET.129, which are routed to a TUN device.
// Each packet is written back with bit 128 flipped in both addresses. The two changes cancel out, so all checksums
// remain valid.
package main

import (
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

// Offsets of the last byte of each address in an IPv4 header.
const source, destination = 15, 19

type packet struct {
	bytes   []byte
	arrival time.Time
}

func main() {
	network := flag.String("net", "198.18.0", "first three octets of the link's addresses")
	rtt := flag.Duration("rtt", 0, "round-trip time")
	loss := flag.Float64("loss", 0, "packet loss in each direction, in percent")
	mbit := flag.Float64("mbit", 100, "bandwidth in each direction, in Mbit/s")
	queue := flag.Duration("queue", 2*time.Second, "maximum queueing delay before packets are dropped")
	seed := flag.Int64("seed", 1, "random seed for packet loss")
	flag.Parse()

	tun := open(*network)
	random := rand.New(rand.NewSource(*seed))
	var busyUntil [2]time.Time
	var inFlight [2]chan packet
	for i := range inFlight {
		inFlight[i] = make(chan packet, 1<<16)
		go deliver(inFlight[i], tun)
	}
	fmt.Println("ready")
	for {
		bytes := make([]byte, 1500)
		size, err := syscall.Read(tun, bytes)
		check(err)
		if bytes[0]>>4 != 4 || random.Float64()*100 < *loss {
			continue
		}
		direction, start := bytes[source]&1, time.Now()
		if wait := busyUntil[direction].Sub(start); wait > *queue {
			continue
		} else if wait > 0 {
			start = busyUntil[direction]
		}
		busyUntil[direction] = start.Add(time.Duration(float64(size) * 8000 / *mbit))
		bytes[source] ^= 128
		bytes[destination] ^= 128
		inFlight[direction] <- packet{bytes[:size], busyUntil[direction].Add(*rtt / 2)}
	}
}

func deliver(packets <-chan packet, tun int) {
	for p := range packets {
		time.Sleep(time.Until(p.arrival))
		_, err := syscall.Write(tun, p.bytes)
		check(err)
	}
}

func open(network string) int {
	tun, err := syscall.Open("/dev/net/tun", syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	check(err)
	request := struct {
		name  [16]byte
		flags uint16
		_     [22]byte
	}{flags: syscall.IFF_TUN | syscall.IFF_NO_PI}
	device := fmt.Sprint("wan", os.Getpid())
	copy(request.name[:], device)
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(tun), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&request)))
	if errno != 0 {
		log.Fatal("cannot create TUN device: ", errno)
	}
	// Use CUBIC congestion control, the Linux default, because it fills the link's queue, whereas BBR does not.
	ip := exec.Command("ip", "-batch", "-")
	ip.Stdin = strings.NewReader(strings.NewReplacer("DEVICE", device, "NET", network).Replace(`
		link set DEVICE txqueuelen 10000 up
		address add NET.1/32 dev DEVICE
		address add NET.2/32 dev DEVICE
		route add NET.130 dev DEVICE src NET.1 congctl cubic
		route add NET.129 dev DEVICE src NET.2 congctl cubic
	`))
	ip.Stderr = os.Stderr
	check(ip.Run())
	return tun
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
