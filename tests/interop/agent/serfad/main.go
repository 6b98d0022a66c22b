// serfad plays the LAN gossip of a Consul server whose server port is served by another program: it is a Serf member
// with a Consul server's tags, so that a real Consul client agent that joins it sends its calls to IP:PORT. It listens
// on loopback only, says "ready" when it does, prints the events of the cluster, and leaves it on SIGTERM. On SIGUSR1
// it tells everybody that there is a new leader, whereupon an agent compares all that it has with the catalog within 3 s.
// With --events-port, the gossip_rpc_port of the server's catalog, it broadcasts the events that are fired there.
// With --client it has the tags of a client agent, and does only that.
//
//	GO111MODULE=off GOPATH=/usr/share/gocode go build -o serfad .
//	serfad --bind 127.0.0.1 --serf-port 8301 --name s1 --id UUID --rpc-port 8300 [--dc dc1] [--join IP:PORT] [--expect 3]
package main

import (
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

func main() {
	bind := flag.String("bind", "127.0.0.1", "address of the gossip and of the server port")
	port := flag.Int("serf-port", 8301, "gossip port")
	name := flag.String("name", "s1", "node name")
	id := flag.String("id", "11111111-2222-3333-4444-555555555555", "node id")
	dc := flag.String("dc", "dc1", "datacenter")
	rpc := flag.Int("rpc-port", 8300, "server port")
	join := flag.String("join", "", "IP:PORT of the gossip of another")
	build := flag.String("build", "1.8.7:", "tag build")
	expect := flag.String("expect", "", "tag expect; without it the tag is bootstrap=1")
	tls := flag.Bool("use-tls", false, "tag use_tls=1")
	client := flag.Bool("client", false, "a client's tags")
	snapshot := flag.String("snapshot", "", "file with the members, which are joined again after a crash")
	eventsPort := flag.String("events-port", "", "port of 127.0.0.1 at which Internal.EventFire is served")
	flag.Parse()
	if ip := net.ParseIP(*bind); ip == nil || !ip.IsLoopback() {
		log.Fatalf("%s is not a loopback address", *bind)
	}

	config := serf.DefaultConfig()
	config.Init()
	config.NodeName = *name
	config.LogOutput = io.Discard
	config.MemberlistConfig = memberlist.DefaultLANConfig()
	config.MemberlistConfig.BindAddr, config.MemberlistConfig.AdvertiseAddr = *bind, *bind
	config.MemberlistConfig.BindPort, config.MemberlistConfig.AdvertisePort = *port, *port
	config.MemberlistConfig.LogOutput = io.Discard
	config.ProtocolVersion = 5
	config.SnapshotPath = *snapshot
	config.Tags = map[string]string{
		"role": "consul", "dc": *dc, "segment": "", "id": *id, "vsn": "2", "vsn_min": "2", "vsn_max": "3",
		"raft_vsn": "3", "build": *build, "port": strconv.Itoa(*rpc), "acls": "0", "wan_join_port": "8302",
		"ft_fs": "1", "ft_si": "1",
	}
	if *expect == "" {
		config.Tags["bootstrap"] = "1"
	} else {
		config.Tags["expect"] = *expect
	}
	if *tls {
		config.Tags["use_tls"] = "1"
	}
	if *client {
		config.Tags = map[string]string{
			"role": "node", "dc": *dc, "segment": "", "id": *id, "vsn": "2", "vsn_min": "2", "vsn_max": "3", "build": *build, "acls": "0",
		}
	}
	events := make(chan serf.Event, 256)
	config.EventCh = events

	_, first := os.Stat(*snapshot)
	member, err := serf.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	if *join != "" && first != nil {
		if _, err := member.Join([]string{*join}, true); err != nil {
			log.Fatal(err)
		}
	}
	if *eventsPort != "" {
		takeEvents("127.0.0.1:"+*eventsPort, member)
	}
	fmt.Println("ready")

	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM, syscall.SIGINT)
	elected := make(chan os.Signal, 1)
	signal.Notify(elected, syscall.SIGUSR1)
	for {
		select {
		case event := <-events:
			fmt.Println(event)
		case <-elected:
			if err := member.UserEvent("consul:new-leader", []byte(*name), false); err != nil {
				log.Print(err)
			}
		case <-end:
			if err := member.Leave(); err != nil {
				log.Print(err)
			}
			if err := member.Shutdown(); err != nil {
				log.Fatal(err)
			}
			return
		}
	}
}
