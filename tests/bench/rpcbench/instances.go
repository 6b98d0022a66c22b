package main

// Where the instances of a service are, which is what clients ask a catalog for.

import (
	"fmt"
	"math/rand"
	"time"

	msgpackrpc "github.com/hashicorp/net-rpc-msgpackrpc"
)

const serviceName = "rpcbench"

type service struct {
	ID, Service string
	Tags        []string
	Meta        map[string]string
	Port        int
}
type check struct{ Node, CheckID, Name, Status, ServiceID string }
type registerRequest struct {
	Datacenter, Node, Address string
	Service                   service
	Check                     check
	WriteRequest
}
type serviceRequest struct {
	Datacenter, ServiceName, Filter string
	QueryOptions
}
type instances struct {
	Nodes []struct{ Service struct{ ID string } }
}

// register adds an instance of that id, on a node of its own.
func register(l *lane, id string) error {
	node := "node-" + id
	q := registerRequest{
		Datacenter: *dc, Node: node, Address: "10.0.0.1", WriteRequest: WriteRequest{*token},
		Service: service{ID: id, Service: serviceName, Tags: []string{"v1", "http"}, Meta: map[string]string{"version": "1"}, Port: 80},
		Check:   check{Node: node, CheckID: "of-" + id, Name: "answers", Status: "passing", ServiceID: id},
	}
	return msgpackrpc.CallWithCodec(l.cc, "Catalog.Register", &q, &struct{}{})
}

// health asks for all of them, or with --filter for some.
func health(l *lane) error {
	var out instances
	q := serviceRequest{Datacenter: *dc, ServiceName: serviceName, Filter: *filter, QueryOptions: QueryOptions{Token: *token, AllowStale: *stale}}
	q.MaxQueryTime = time.Duration(rand.Int31()) // means nothing here, but no two calls share a read
	err := msgpackrpc.CallWithCodec(l.cc, "Health.ServiceNodes", &q, &out)
	if err == nil && !*noCheck && *filter == "" && len(out.Nodes) != *keys {
		err = fmt.Errorf("Health.ServiceNodes: %d instances", len(out.Nodes))
	}
	return err
}
