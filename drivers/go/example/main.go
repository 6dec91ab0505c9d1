// Replace Acquire and release with calls to your lock.
package main

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/redis/go-redis/v9"

	"lockbench/driver"
)

const releaseScript = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end"

type myLock struct{ *redis.Client }

func main() {
	d := driver.Driver{Library: "my-lock", Version: "0.1.0", Open: func(request driver.Open) (driver.Client, error) {
		options := request.Servers[0].RedisOptions()
		// By default, go-redis resends a command after a lost reply, and SET NX is then blocked by its first attempt.
		options.MaxRetries = -1
		return myLock{redis.NewClient(options)}, nil
	}}
	d.Serve()
}

func (l myLock) Acquire(request driver.Acquire) (*driver.Held, error) {
	owner, started := rand.Text(), time.Now()
	for {
		acquired, err := l.SetNX(context.Background(), request.Key, owner, time.Duration(request.LeaseMs)*time.Millisecond).Result()
		if acquired {
			return &driver.Held{Release: func() (string, error) { return l.release(request.Key, owner) }}, nil
		}
		if err != nil || time.Since(started).Milliseconds() >= request.TimeoutMs {
			return nil, err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func (l myLock) release(key, owner string) (string, error) {
	removed, err := l.Eval(context.Background(), releaseScript, []string{key}, owner).Bool()
	if removed {
		return "removed", nil
	}
	return "not-held", err
}
