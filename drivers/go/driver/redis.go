package driver

import (
	"crypto/tls"
	"net"
	"strconv"

	"github.com/redis/go-redis/v9"
)

// Redis returns a go-redis client for the server.
func (s Server) Redis() *redis.Client {
	options := &redis.Options{
		Addr: net.JoinHostPort(s.Host, strconv.Itoa(s.Port)), Username: s.Username, Password: s.Password, DB: s.Database,
	}
	if s.TLS {
		options.TLSConfig = &tls.Config{ServerName: s.Host}
	}
	return redis.NewClient(options)
}
