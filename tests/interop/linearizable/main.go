// Checks whether what clients saw of a key-value store is linearizable, with Porcupine.
//
//	go run . HISTORY             the exit status is 0 if it is, 1 if not, 3 if that is not known after a minute
//	go run . -stale HISTORY      puts a stale read into the history first, which must be found
//
// A history is a file of JSON objects, one per line and operation; see operation. Each value is written at most once per key.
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

const limit = time.Minute

// operation is a put or get of one key, as its client saw it.
type operation struct {
	Client int    `json:"client"`
	Key    string `json:"key"`
	Put    bool   `json:"put"`
	// What was written or read; empty if there was none.
	Value string `json:"value"`
	// In nanoseconds, by one clock.
	Begin int64 `json:"begin"`
	End   int64 `json:"end"`
	// Whether the client got no response. A put may then take place at any time, or never.
	Unknown bool `json:"unknown"`
}

// register is the model of one key.
var register = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		keys := map[string][]porcupine.Operation{}
		for _, each := range history {
			key := each.Input.(operation).Key
			keys[key] = append(keys[key], each)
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
			return nil, fmt.Errorf("operation %d: %w", len(history)+1, err)
		}
		history = append(history, o)
	}
}

// check leaves out what cannot change the verdict: gets without a response, and puts without a response whose value nobody has read.
// Each of the latter would double the work.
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
	return porcupine.CheckOperationsTimeout(register, known, limit)
}

// withStaleRead changes the last get that can be made stale: it then reads a value that another put had replaced before the get
// began.
func withStaleRead(history []operation) ([]operation, error) {
	puts := map[string][]operation{}
	for _, o := range history {
		if o.Put && !o.Unknown {
			puts[o.Key] = append(puts[o.Key], o)
		}
	}
	for _, of := range puts {
		sort.Slice(of, func(i, j int) bool { return of[i].End < of[j].End })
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
	return nil, fmt.Errorf("no get comes after two puts")
}

func main() {
	stale := flag.Bool("stale", false, "put a stale read into the history first")
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: linearizable [-stale] HISTORY")
		os.Exit(2)
	}
	file, err := os.Open(flag.Arg(0))
	fail(err)
	history, err := read(file)
	fail(err)
	if *stale {
		history, err = withStaleRead(history)
		fail(err)
	}
	completed := 0
	for _, o := range history {
		if !o.Unknown {
			completed++
		}
	}
	result := check(history)
	fmt.Printf("%d completed, %d not: %s\n", completed, len(history)-completed, result)
	switch result {
	case porcupine.Ok:
	case porcupine.Illegal:
		os.Exit(1)
	default:
		os.Exit(3)
	}
}

func fail(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
}
