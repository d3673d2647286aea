// This program connects hashicorp/raft 1.1.2 to bisim-blackbox, without snapshots or pipelines.
package main

import (
	"encoding/binary"
	"io"
	"strconv"
	"time"

	"bisim/bridge"
	"github.com/hashicorp/raft"
)

// transport sends votes and entries through the bridge. The embedded one supplies the other methods.
type transport struct {
	raft.Transport
	host  *bridge.Host
	inbox chan raft.RPC
}

func (t transport) Consumer() <-chan raft.RPC { return t.inbox }

func (t transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t transport) AppendEntries(id raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse) error {
	return t.host.Call(must(strconv.Atoi(string(id))), "Append", args, reply, 2*time.Second)
}

func (t transport) RequestVote(id raft.ServerID, _ raft.ServerAddress, args *raft.RequestVoteRequest, reply *raft.RequestVoteResponse) error {
	return t.host.Call(must(strconv.Atoi(string(id))), "Vote", args, reply, 2*time.Second)
}

func (t transport) Append(args *raft.AppendEntriesRequest, reply *any) error {
	return t.handle(args, reply)
}

func (t transport) Vote(args *raft.RequestVoteRequest, reply *any) error {
	return t.handle(args, reply)
}

func (t transport) handle(args any, reply *any) error {
	done := make(chan raft.RPCResponse, 1)
	t.inbox <- raft.RPC{Command: args, RespChan: done}
	response := <-done
	*reply = response.Response
	return response.Error
}

// disk holds the contents of the library's store.
type disk struct {
	Term, VoteTerm uint64
	Vote           []byte
	Log            []*raft.Log
}

var termKey, voteTermKey, voteKey = []byte("CurrentTerm"), []byte("LastVoteTerm"), []byte("LastVoteCand")

func readDisk(store *raft.InmemStore) disk {
	d := disk{Term: must(store.GetUint64(termKey)), VoteTerm: must(store.GetUint64(voteTermKey))}
	d.Vote, _ = store.Get(voteKey) // fails before the first vote
	for i := range must(store.LastIndex()) {
		d.Log = append(d.Log, new(raft.Log))
		check(store.GetLog(i+1, d.Log[i]))
	}
	return d
}

func start(host *bridge.Host) bridge.Server {
	var saved disk
	host.Load(&saved)
	store, snapshots := raft.NewInmemStore(), raft.NewDiscardSnapshotStore()
	check(store.SetUint64(termKey, saved.Term))
	check(store.SetUint64(voteTermKey, saved.VoteTerm))
	check(store.Set(voteKey, saved.Vote))
	check(store.StoreLogs(saved.Log))

	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput, config.LogLevel = raft.ServerID(strconv.Itoa(host.ID)), io.Discard, "ERROR"
	_, local := raft.NewInmemTransport(raft.ServerAddress(config.LocalID))
	network := transport{local, host, make(chan raft.RPC)}
	if saved.Term == 0 {
		var members raft.Configuration
		for id := range host.Servers {
			name := strconv.Itoa(id)
			members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name)})
		}
		check(raft.BootstrapCluster(config, store, store, snapshots, network, members))
	}
	node := must(raft.NewRaft(config, &raft.MockFSM{}, store, store, snapshots, network))

	propose := func(command uint64) {
		if node.Apply(binary.BigEndian.AppendUint64(nil, command), 0).Error() == nil {
			host.Acknowledge(command)
		}
	}
	view := func() bridge.View {
		current := readDisk(store)
		host.Save(current)
		entries := make([]bridge.Entry, len(current.Log))
		for i, entry := range current.Log {
			if entries[i].Term = entry.Term; entry.Type == raft.LogCommand {
				entries[i].Command = binary.BigEndian.Uint64(entry.Data)
			}
		}
		return bridge.Raft(current.Term, node.State() == raft.Leader, entries, node.AppliedIndex())
	}
	return bridge.Server{Handlers: network, Propose: propose, View: view}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() { bridge.Serve(100*time.Millisecond, start) }
