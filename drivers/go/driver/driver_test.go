package driver

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"
)

// opaque wraps an error without showing its message.
type opaque struct{ cause error }

func (opaque) Error() string   { return "lock failed" }
func (o opaque) Unwrap() error { return o.cause }

func ask(t *testing.T, d *Driver, op string) reply {
	t.Helper()
	ours, theirs := net.Pipe()
	defer ours.Close()
	go d.converse(theirs)
	var answer reply
	if err := errors.Join(json.NewEncoder(ours).Encode(request{Op: op}), json.NewDecoder(ours).Decode(&answer)); err != nil {
		t.Fatal(err)
	}
	return answer
}

func TestErrorsAndPanicsNameTheirRootCause(t *testing.T) {
	refused, timeout := errors.New("refused"), errors.New("timeout")
	for want, fail := range map[string]func() error{
		"lock failed":                           func() error { return opaque{} },
		"dial: refused":                         func() error { return fmt.Errorf("dial: %w", refused) },
		"refused (in lock failed)":              func() error { return opaque{opaque{refused}} },
		"timeout (in refused (in lock failed))": func() error { return opaque{errors.Join(refused, timeout)} },
		"refused (in panic: lock failed)":       func() error { panic(opaque{refused}) },
		"panic: no lock":                        func() error { panic("no lock") },
	} {
		answer := ask(t, &Driver{Open: func(Open) (Client, error) { return nil, fail() }}, "open")
		if answer["result"] != "error" || answer["message"] != want {
			t.Errorf("got %v, want the error %q", answer, want)
		}
	}
}

func TestHelloHasTheDigestOfTheBinary(t *testing.T) {
	binary, err := os.ReadFile(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	want := sha256.Sum256(binary)
	if got := ask(t, &Driver{}, "hello")["digest"]; got != hex.EncodeToString(want[:]) {
		t.Errorf("got %v, want %x", got, want)
	}
}

func TestHoldDuringKeepsTheCallbackRunningUntilTheRelease(t *testing.T) {
	failure, left := errors.New("release failed"), false
	held, err := HoldDuring(func(work func()) error {
		work()
		left = true
		return failure
	})
	if held == nil || err != nil || left {
		t.Fatalf("held %v, error %v, left %v", held, err, left)
	}
	if _, err := held.Release(); !errors.Is(err, failure) || !left {
		t.Fatalf("error %v, left %v", err, left)
	}
	if held, err := HoldDuring(func(func()) error { return nil }); held != nil || err != nil {
		t.Fatalf("a denial gave %v, %v", held, err)
	}
}
