package main

import (
	"io"
	"log"
	"net"
	"net/rpc"

	msgpackrpc "github.com/hashicorp/net-rpc-msgpackrpc"
	"github.com/hashicorp/serf/serf"
	"github.com/hashicorp/yamux"
)

const yamuxTag = 4

// Internal has the one method of a server port that a catalog leaves to its gossip.
type Internal struct{ member *serf.Serf }

// Event is what counts of an EventFireRequest.
type Event struct {
	Name    string
	Payload []byte
}

// EventFire broadcasts an event under the name that Consul's agents listen for.
func (i Internal) EventFire(event Event, _ *struct{}) error {
	return i.member.UserEvent("consul:event:"+event.Name, event.Payload, false)
}

// takeEvents listens at address, and serves from then on.
func takeEvents(address string, member *serf.Serf) {
	listener, err := net.Listen("tcp", address)
	if err == nil {
		err = rpc.Register(Internal{member})
	}
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for {
			connection, err := listener.Accept()
			if err != nil {
				log.Fatal(err)
			}
			go serveSession(connection)
		}
	}()
}

func serveSession(connection net.Conn) {
	defer connection.Close()
	var tag [1]byte
	if _, err := io.ReadFull(connection, tag[:]); err != nil || tag[0] != yamuxTag {
		return
	}
	session, err := yamux.Server(connection, nil)
	for err == nil {
		var stream net.Conn
		if stream, err = session.Accept(); err == nil {
			go msgpackrpc.ServeConn(stream)
		}
	}
}
