// Command linearizable uses Porcupine to check whether a key-value history is linearizable.
//
//	go run . HISTORY          exit status 0: linearizable, 1: not linearizable, 3: timed out after one minute
//	go run . -stale HISTORY   injects a stale read first, to verify that the checker detects it
//
// A history file contains one JSON-encoded operation per line. Each value is written at most once per key.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

const checkTimeout = time.Minute

// operation is a put or get of a single key, as observed by its client.
type operation struct {
	Client int    `json:"client"`
	Key    string `json:"key"`
	Put    bool   `json:"put"`
	// Value is the value written or read, or empty if the key was absent.
	Value string `json:"value"`
	// Begin and End are in nanoseconds, measured on the same clock.
	Begin int64 `json:"begin"`
	End   int64 `json:"end"`
	// Unknown is true if the client received no response. Such a put may take effect at any later time, or never.
	Unknown bool `json:"unknown"`
}

// register models each key as an independent register.
var register = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		keys := map[string][]porcupine.Operation{}
		for _, op := range history {
			key := op.Input.(operation).Key
			keys[key] = append(keys[key], op)
		}
		parts := make([][]porcupine.Operation, 0, len(keys))
		for _, part := range keys {
			parts = append(parts, part)
		}
		return parts
	},
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		o := input.(operation)
		if o.Put {
			return true, o.Value
		}
		return o.Value == state.(string), state
	},
}

func read(in io.Reader) ([]operation, error) {
	var history []operation
	for lines := json.NewDecoder(bufio.NewReader(in)); ; {
		var o operation
		if err := lines.Decode(&o); err == io.EOF {
			return history, nil
		} else if err != nil {
			return nil, fmt.Errorf("decode operation %d: %w", len(history)+1, err)
		}
		history = append(history, o)
	}
}

// check reports whether the history is linearizable. It omits operations that cannot affect the result: unacknowledged
// gets, and unacknowledged puts whose value was never read. Each such put would double the search space.
func check(history []operation) porcupine.CheckResult {
	seen := map[[2]string]bool{}
	for _, o := range history {
		if !o.Put && !o.Unknown {
			seen[[2]string{o.Key, o.Value}] = true
		}
	}
	var known []porcupine.Operation
	for _, o := range history {
		end := o.End
		if o.Unknown {
			if !o.Put || !seen[[2]string{o.Key, o.Value}] {
				continue
			}
			end = math.MaxInt64
		}
		known = append(known, porcupine.Operation{ClientId: o.Client, Input: o, Call: o.Begin, Return: end})
	}
	return porcupine.CheckOperationsTimeout(register, known, checkTimeout)
}

// withStaleRead returns a copy of the history in which the last eligible get reads an already overwritten value.
func withStaleRead(history []operation) ([]operation, error) {
	puts := map[string][]operation{}
	for _, o := range history {
		if o.Put && !o.Unknown {
			puts[o.Key] = append(puts[o.Key], o)
		}
	}
	for _, keyPuts := range puts {
		sort.Slice(keyPuts, func(i, j int) bool { return keyPuts[i].End < keyPuts[j].End })
	}
	changed := append([]operation(nil), history...)
	for i := len(changed) - 1; i >= 0; i-- {
		get := changed[i]
		if get.Put || get.Unknown {
			continue
		}
		before := puts[get.Key]
		for len(before) > 0 && before[len(before)-1].End >= get.Begin {
			before = before[:len(before)-1]
		}
		for j := range before {
			if before[j].End < before[len(before)-1].Begin {
				changed[i].Value = before[j].Value
				return changed, nil
			}
		}
	}
	return nil, fmt.Errorf("cannot inject a stale read: no get follows two sequential puts")
}

func main() {
	stale := flag.Bool("stale", false, "inject a stale read into the history before checking it")
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: linearizable [-stale] HISTORY")
		os.Exit(2)
	}
	file, err := os.Open(flag.Arg(0))
	exitOnError(err)
	history, err := read(file)
	exitOnError(err)
	if *stale {
		history, err = withStaleRead(history)
		exitOnError(err)
	}
	completed := 0
	for _, o := range history {
		if !o.Unknown {
			completed++
		}
	}
	result := check(history)
	fmt.Printf("%d completed, %d unacknowledged: %s\n", completed, len(history)-completed, result)
	switch result {
	case porcupine.Ok:
	case porcupine.Illegal:
		os.Exit(1)
	default:
		os.Exit(3)
	}
}

func exitOnError(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
}
