package main

// What a state of a given size costs: --fill writes keys, --blocked holds queries that wait.

import (
	"io"
	"os"
	"sync"
	"time"

	msgpackrpc "github.com/hashicorp/net-rpc-msgpackrpc"
)

type txnKV struct {
	Verb   string
	DirEnt dirEntry
}
type txnOp struct{ KV *txnKV }
type txnRequest struct {
	Datacenter string
	Ops        []*txnOp
	WriteRequest
}
type txnResponse struct {
	Errors []struct{ What string }
}

const (
	opsPerTxn = 64 // the agent's limit
	fillers   = 16
)

// doFill writes --fill keys, 64 in a transaction.
func doFill() {
	begin := time.Now()
	firsts := make(chan int)
	var wg sync.WaitGroup
	for w := 0; w < fillers; w++ {
		l, err := openLane()
		if err != nil {
			fatal("fill: %v", err)
		}
		wg.Add(1)
		go func() {
			defer wg.Done()
			defer l.close()
			for first := range firsts {
				q := txnRequest{Datacenter: *dc, WriteRequest: WriteRequest{*token}}
				for i := first; i < first+opsPerTxn && i < *fill; i++ {
					q.Ops = append(q.Ops, &txnOp{&txnKV{Verb: "set", DirEnt: dirEntry{Key: key(i), Value: value}}})
				}
				var out txnResponse
				if err := msgpackrpc.CallWithCodec(l.cc, "Txn.Apply", &q, &out); err != nil || len(out.Errors) > 0 {
					fatal("fill: %v %v", err, out.Errors)
				}
			}
		}()
	}
	for i := 0; i < *fill; i += opsPerTxn {
		firsts <- i
	}
	close(firsts)
	wg.Wait()
	out(map[string]interface{}{"mode": "fill", "keys": *fill, "seconds": time.Since(begin).Seconds()})
}

const queriesPerSession = 1000

// doBlocked holds --blocked queries for one key, tells what memory they take, writes the key, and
// tells when they have been answered.
func doBlocked() {
	watched := key(0)
	l, err := openLane()
	if err != nil {
		fatal("blocked: %v", err)
	}
	if err = set(l, watched); err != nil {
		fatal("blocked: %v", err)
	}
	var now indexedDirEntries
	q := keyRequest{Datacenter: *dc, Key: watched}
	if err = msgpackrpc.CallWithCodec(l.cc, "KVS.Get", &q, &now); err != nil {
		fatal("blocked: %v", err)
	}
	q.MinQueryIndex, q.MaxQueryTime = now.Index, 5*time.Minute

	var lanes []*lane
	for len(lanes) < *blocked {
		c, err := dial()
		if err != nil {
			fatal("blocked: %v", err)
		}
		session, err := newSession(c)
		if err != nil {
			fatal("blocked: %v", err)
		}
		for i := 0; i < queriesPerSession && len(lanes) < *blocked; i++ {
			stream, err := session.Open()
			if err != nil {
				fatal("blocked: stream %d: %v", len(lanes), err)
			}
			each := &lane{c: stream, cc: msgpackrpc.NewCodecFromHandle(true, true, stream, handle)}
			var pong struct{}
			if err = msgpackrpc.CallWithCodec(each.cc, "Status.Ping", struct{}{}, &pong); err != nil {
				fatal("blocked: stream %d: %v", len(lanes), err)
			}
			lanes = append(lanes, each)
		}
	}
	before := readProc(*pid)
	answered := make(chan time.Time, len(lanes))
	for _, each := range lanes {
		go func(each *lane) {
			for {
				var seen indexedDirEntries
				err := msgpackrpc.CallWithCodec(each.cc, "KVS.Get", &q, &seen)
				if err == nil && seen.Index > now.Index {
					break
				}
				if err != nil || !*outlast {
					fatal("blocked: %v, index %d", err, seen.Index)
				}
			}
			answered <- time.Now()
		}(each)
	}
	if *outlast {
		io.Copy(io.Discard, os.Stdin)
	} else {
		time.Sleep(*dur)
	}
	held := readProc(*pid)
	if len(answered) > 0 {
		fatal("blocked: %d queries did not wait", len(answered))
	}
	value = append(value, '!') // the same again would be no change
	begin := time.Now()
	if err = set(l, watched); err != nil {
		fatal("blocked: %v", err)
	}
	var late []float64
	for range lanes {
		late = append(late, (<-answered).Sub(begin).Seconds()*1000)
	}
	after := readProc(*pid)
	out(map[string]interface{}{"mode": "blocked", "queries": len(lanes),
		"kib_per_query": float64(held.rssK-before.rssK) / float64(len(lanes)),
		"first_ms":      late[0], "median_ms": late[len(late)/2], "last_ms": late[len(late)-1],
		"cpu_ms": float64((after.cpu - held.cpu).Milliseconds())})
}
