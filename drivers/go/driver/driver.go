// Package driver serves the lockbench driver protocol, with one goroutine for each connection.
package driver

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"time"
)

// Server is one endpoint of the backend.
type Server struct {
	Host, Username, Password string
	Port, Database           int
	TLS                      bool
}

// Open asks for a new client.
type Open struct {
	Topology, Path string
	Servers        []Server
	Workers        int
	SessionMs      int64 `json:"session_ms"`
	Options        map[string]any

	SentinelUsername string `json:"sentinel_username"`
	SentinelPassword string `json:"sentinel_password"`
}

// Acquire asks for a lock.
type Acquire struct {
	Key, Mode string
	Permits   int
	TimeoutMs int64 `json:"timeout_ms"`
	LeaseMs   int64 `json:"lease_ms"`
	Renew     bool
}

// Held is an acquired lock. Release returns "removed", "not-held" or "unverified". Token is its fencing token, or 0.
type Held struct {
	Release func() (string, error)
	Token   uint64
	// LostAt, if set, returns when the library told the holder that it had lost the lock, or else the zero time.
	LostAt func() time.Time
}

// HoldDuring adapts run, which calls work while it holds the lock, or returns without calling it.
func HoldDuring(run func(work func()) error) (*Held, error) {
	entered, leave, ended := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		ended <- run(func() {
			close(entered)
			<-leave
		})
	}()
	select {
	case <-entered:
		return &Held{Release: func() (string, error) {
			close(leave)
			return "unverified", <-ended
		}}, nil
	case err := <-ended:
		return nil, err
	}
}

// Client is one instance of a library, shared by its workers.
type Client interface {
	// Acquire returns nil if the lock was not acquired within the timeout.
	Acquire(Acquire) (*Held, error)
	Close() error
}

// Driver names a library and opens its clients.
type Driver struct {
	Library, Version string
	Open             func(Open) (Client, error)
	clients          sync.Map
}

type request struct {
	Op, Client string
	ID         uint64
	Open       Open
	Acquire    Acquire
}

type reply map[string]any

// Serve runs until standard input ends.
func (d *Driver) Serve() {
	listener, err := net.Listen("unix", os.Getenv("LOCKBENCH_SOCKET"))
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for {
			connection, err := listener.Accept()
			if err != nil {
				log.Fatal(err)
			}
			go d.converse(connection)
		}
	}()
	_, _ = io.Copy(io.Discard, os.Stdin)
}

func (d *Driver) converse(connection net.Conn) {
	defer connection.Close()
	in, out, held := json.NewDecoder(connection), json.NewEncoder(connection), map[uint64]*Held{}
	for {
		var next request
		if in.Decode(&next) != nil {
			return
		}
		answer, err := d.answer(next, held)
		if err != nil {
			answer = reply{"result": "error", "message": withCause(err)}
		}
		if out.Encode(answer) != nil {
			return
		}
	}
}

func release(lock *Held) (reply, error) {
	var lostAt time.Time
	if lock.LostAt != nil {
		lostAt = lock.LostAt()
	}

	result, err := lock.Release()
	if lostAt.IsZero() {
		return reply{"result": result}, err
	}
	return reply{"result": result, "lost_ms": time.Since(lostAt).Milliseconds()}, err
}

func (d *Driver) answer(r request, held map[uint64]*Held) (_ reply, failure error) {
	defer func() {
		if value := recover(); value != nil {
			log.Printf("panic: %v\n%s", value, debug.Stack())
			failure = fmt.Errorf("panic: %v", value)
			if err, ok := value.(error); ok {
				failure = fmt.Errorf("panic: %w", err)
			}
		}
	}()
	switch r.Op {
	case "hello":
		hello := reply{"result": "hello", "protocol": 1, "library": d.Library, "version": d.Version}
		if sum, err := digest(); err == nil {
			hello["digest"] = sum
		}
		hello["clock_ms"] = time.Now().UnixMilli()
		return hello, nil
	case "open":
		client, err := d.Open(r.Open)
		d.clients.Store(r.Client, client)
		return reply{"result": "opened"}, err
	case "acquire":
		client, _ := d.clients.Load(r.Client)
		lock, err := client.(Client).Acquire(r.Acquire)
		if lock == nil {
			return reply{"result": "denied"}, err
		}
		held[r.ID] = lock
		return reply{"result": "granted", "token": lock.Token}, err
	case "release":
		defer delete(held, r.ID)
		return release(held[r.ID])
	case "close":
		client, _ := d.clients.LoadAndDelete(r.Client)
		return reply{"result": "closed"}, client.(Client).Close()
	}
	return nil, fmt.Errorf("unknown op %q", r.Op)
}

// digest is the SHA-256 of the running binary, even if a later build has replaced its file.
var digest = sync.OnceValues(func() (string, error) {
	binary, err := os.ReadFile("/proc/self/exe")
	return fmt.Sprintf("%x", sha256.Sum256(binary)), err
})

// withCause returns the message of err, preceded by each root cause that it leaves out.
func withCause(err error) string {
	message := err.Error()
	for _, cause := range rootCauses(err) {
		if !strings.Contains(message, cause.Error()) {
			message = fmt.Sprintf("%v (in %s)", cause, message)
		}
	}
	return message
}

func rootCauses(err error) (causes []error) {
	switch wrapper := err.(type) {
	case interface{ Unwrap() error }:
		if inner := wrapper.Unwrap(); inner != nil {
			return rootCauses(inner)
		}
	case interface{ Unwrap() []error }:
		for _, inner := range wrapper.Unwrap() {
			causes = append(causes, rootCauses(inner)...)
		}
		return causes
	}
	return []error{err}
}
