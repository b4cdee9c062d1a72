package main

import (
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"
)

const twoPuts = `{"client":1,"key":"k","put":true,"value":"1","begin":0,"end":10}
{"client":1,"key":"k","put":true,"value":"2","begin":20,"end":30}
`

func TestCheck(t *testing.T) {
	for name, c := range map[string]struct {
		more string
		want porcupine.CheckResult
	}{
		"latest value":         {`{"client":2,"key":"k","value":"2","begin":40,"end":50}`, porcupine.Ok},
		"old value during put": {`{"client":2,"key":"k","value":"1","begin":25,"end":50}`, porcupine.Ok},
		"stale value":          {`{"client":2,"key":"k","value":"1","begin":40,"end":50}`, porcupine.Illegal},
		"missing value":        {`{"client":2,"key":"k","value":"","begin":40,"end":50}`, porcupine.Illegal},
		"unwritten key":        {`{"client":2,"key":"l","value":"","begin":40,"end":50}`, porcupine.Ok},
		"unacknowledged put applied": {`{"client":3,"key":"k","put":true,"value":"3","begin":5,"end":6,"unknown":true}
{"client":2,"key":"k","value":"3","begin":40,"end":50}`, porcupine.Ok},
		"unacknowledged put applied then reverted": {
			`{"client":3,"key":"k","put":true,"value":"3","begin":5,"end":6,"unknown":true}
{"client":2,"key":"k","value":"3","begin":40,"end":50}
{"client":2,"key":"k","value":"2","begin":60,"end":70}`, porcupine.Illegal},
	} {
		t.Run(name, func(t *testing.T) {
			history, err := read(strings.NewReader(twoPuts + c.more))
			if err != nil {
				t.Fatal(err)
			}
			if got := check(history); got != c.want {
				t.Errorf("check() = %s, want %s", got, c.want)
			}
		})
	}
}

func TestCheckDetectsInjectedStaleRead(t *testing.T) {
	history, err := read(strings.NewReader(twoPuts + `{"client":2,"key":"k","value":"2","begin":40,"end":50}`))
	if err != nil {
		t.Fatal(err)
	}
	stale, err := withStaleRead(history)
	if err != nil {
		t.Fatal(err)
	}
	if check(history) != porcupine.Ok || check(stale) != porcupine.Illegal {
		t.Errorf("check() = %s before and %s after injection, want Ok and Illegal", check(history), check(stale))
	}
}
