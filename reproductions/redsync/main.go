// Two defects of redsync, on three servers of which some stall.
package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/go-redsync/redsync/v4"
	pools "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func signal(servers []*os.Process, signal syscall.Signal) {
	for _, server := range servers {
		must(server.Signal(signal))
	}
}

func main() {
	directory, err := os.MkdirTemp("", "redis")
	must(err)
	defer os.RemoveAll(directory)
	var servers []*os.Process
	var nodes []pools.Pool
	for number := range 3 {
		socket := filepath.Join(directory, fmt.Sprint(number))
		server := exec.Command("redis-server", "--port", "0", "--unixsocket", socket, "--save", "")
		must(server.Start())
		defer server.Process.Kill()
		client := redis.NewClient(&redis.Options{Network: "unix", Addr: socket})
		must(client.Ping(context.Background()).Err())
		servers, nodes = append(servers, server.Process), append(nodes, goredis.NewPool(client))
	}
	lateReplies(redsync.New(nodes...), servers)
	stalledNode(redsync.New(nodes...), servers[:1])
}

// LockContext rolls a failed attempt back with the caller's context, so it leaves its keys if that has ended.
func lateReplies(locks *redsync.Redsync, stalling []*os.Process) {
	signal(stalling, syscall.SIGSTOP)
	limited, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	fmt.Println("A, while all nodes stall:", locks.NewMutex("late", redsync.WithExpiry(time.Minute)).LockContext(limited))
	signal(stalling, syscall.SIGCONT)
	time.Sleep(time.Second)
	fmt.Println("B, afterwards:", locks.NewMutex("late").TryLock(), "(expected <nil>)")
}

// Extend waits for every node, although a majority has answered.
func stalledNode(locks *redsync.Redsync, stalling []*os.Process) {
	mutex := locks.NewMutex("stalled")
	must(mutex.Lock())
	signal(stalling, syscall.SIGSTOP)
	began := time.Now()
	extended, _ := mutex.Extend()
	fmt.Println("Extend by 8 s, while one node stalls:", extended, "after", time.Since(began).Round(time.Second), "(expected true at once)")
}
