package main

// Whether other servers have what this one has, key by key.

import (
	"reflect"
	"strings"

	msgpackrpc "github.com/hashicorp/net-rpc-msgpackrpc"
)

// entriesAt gives what the server at that address has itself below --prefix.
func entriesAt(address string) []*dirEntry {
	defer func(own string) { *addr = own }(*addr)
	*addr = address
	l, err := openLane()
	if err != nil {
		fatal("copies: %s: %v", address, err)
	}
	defer l.close()
	var answer indexedDirEntries
	q := keyRequest{Datacenter: *dc, Key: *prefix, QueryOptions: QueryOptions{Token: *token, AllowStale: true}}
	if err = msgpackrpc.CallWithCodec(l.cc, "KVS.List", &q, &answer); err != nil {
		fatal("copies: %s: %v", address, err)
	}
	return answer.Entries
}

// doCopies compares every field of every entry, and ends at the first difference.
func doCopies() {
	all := entriesAt(*addr)
	var wanted []*dirEntry
	for _, entry := range all {
		if entry.ModifyIndex <= *upTo {
			wanted = append(wanted, entry)
		}
	}
	for _, address := range strings.Split(*copies, ",") {
		found := entriesAt(address)
		if len(found) != len(wanted) {
			fatal("copies: %s has %d entries, not %d", address, len(found), len(wanted))
		}
		for i := range found {
			if !reflect.DeepEqual(found[i], wanted[i]) {
				fatal("copies: %s has %+v, not %+v", address, found[i], wanted[i])
			}
		}
	}
	out(map[string]interface{}{"mode": "copies", "equal": len(wanted), "later": len(all) - len(wanted)})
}
