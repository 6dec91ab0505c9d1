package driver

import (
	"crypto/tls"
	"net"
	"strconv"

	"github.com/redis/go-redis/v9"
)

// RedisOptions returns the options of a go-redis client for the server.
func (s Server) RedisOptions() *redis.Options {
	options := &redis.Options{
		Addr: net.JoinHostPort(s.Host, strconv.Itoa(s.Port)), Username: s.Username, Password: s.Password, DB: s.Database,
	}
	if s.TLS {
		options.TLSConfig = &tls.Config{ServerName: s.Host}
	}
	return options
}
