// The driver of go-redsync.
package main

import (
	"context"
	"errors"
	"log"
	"math"
	"runtime/debug"
	"time"

	"github.com/go-redsync/redsync/v4"
	pool "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"

	"lockbench/driver"
)

type client struct {
	sync  *redsync.Redsync
	nodes []*redis.Client
}

func main() {
	d := driver.Driver{Library: "redsync", Version: "unknown", Open: open}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range info.Deps {
			if module.Path == "github.com/go-redsync/redsync/v4" {
				d.Version = module.Version[1:]
			}
		}
	}
	d.Serve()
}

func open(request driver.Open) (driver.Client, error) {
	var nodes []*redis.Client
	var pools []pool.Pool
	for _, server := range request.Servers {
		node := redis.NewClient(server.RedisOptions())
		nodes, pools = append(nodes, node), append(pools, goredis.NewPool(node))
	}
	return client{redsync.New(pools...), nodes}, nil
}

func (c client) Acquire(request driver.Acquire) (*driver.Held, error) {
	ctx, tries := context.Background(), 1
	if request.TimeoutMs > 0 {
		limited, cancel := context.WithTimeout(ctx, time.Duration(request.TimeoutMs)*time.Millisecond)
		defer cancel()
		ctx, tries = limited, math.MaxInt32
	}
	lease := time.Duration(request.LeaseMs) * time.Millisecond
	mutex := c.sync.NewMutex(request.Key, redsync.WithExpiry(lease), redsync.WithTries(tries))
	if err := mutex.LockContext(ctx); err != nil {
		return nil, nodeFailure(err)
	}
	stop := func() {}
	if request.Renew {
		stop = renew(mutex, lease/3)
	}
	return &driver.Held{Release: func() (string, error) {
		stop()
		removed, err := mutex.Unlock()
		if removed {
			return "removed", nil
		}
		return "not-held", nodeFailure(err)
	}}, nil
}

// nodeFailure returns err if a node failed to answer, and nil if the lock was merely taken or expired.
func nodeFailure(err error) error {
	var failure *redsync.RedisError
	if errors.As(err, &failure) && !errors.Is(failure.Err, redsync.ErrLockAlreadyExpired) {
		return err
	}
	return nil
}

// renew extends the mutex at this interval until stop is called or its lease has expired.
func renew(mutex *redsync.Mutex, interval time.Duration) (stop func()) {
	stopping, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for time.Now().Before(mutex.Until()) {
			select {
			case <-stopping:
				return
			case <-time.After(interval):
				if extended, err := mutex.Extend(); !extended {
					log.Printf("could not extend %s: %v", mutex.Name(), err)
				}
			}
		}
	}()
	return func() {
		close(stopping)
		<-stopped
	}
}

func (c client) Close() (err error) {
	for _, node := range c.nodes {
		err = errors.Join(err, node.Close())
	}
	return err
}
