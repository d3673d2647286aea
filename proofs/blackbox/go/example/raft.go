package main

import (
	"math/rand"
	"slices"
	"sync"
	"time"

	"bisim/bridge"
)

const (
	heartbeatInterval  = 60 * time.Millisecond
	minElectionTimeout = 200 * time.Millisecond
	callTimeout        = time.Second
	nobody             = -1
)

// Durable is the state that survives a crash.
type Durable struct {
	Term     uint64
	VotedFor int
	Log      []bridge.Entry
}

// Node is a small Raft. Its leader always sends the whole log, so it suits only tests.
type Node struct {
	host *bridge.Host

	mu sync.Mutex // guards the fields below
	Durable
	leads    bool
	commit   int        // at most len(Log)
	advanced *sync.Cond // signals that commit has grown
	matched  []int      // for a leader, the number of its entries that each server has saved
	election *time.Timer
}

// Request asks for a vote, or replicates the leader's log.
type Request struct {
	Term         uint64
	From, Commit int
	Log          []bridge.Entry
}

// Response says whether a request was granted.
type Response struct {
	Term    uint64
	Granted bool
}

// StartNode starts a follower from the host's disk.
func StartNode(host *bridge.Host) *Node {
	n := &Node{host: host}
	host.Load(&n.Durable)
	n.advanced = sync.NewCond(&n.mu)
	n.election = time.AfterFunc(electionTimeout(), n.campaign)
	go func() {
		for range time.Tick(heartbeatInterval) {
			n.mu.Lock()
			n.replicate()
			n.mu.Unlock()
		}
	}()
	return n
}

// Submit appends a command, waits until its index is committed, and reports whether it is still there.
func (n *Node) Submit(command uint64) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.leads {
		return false
	}
	entry := bridge.Entry{Term: n.Term, Command: command}
	n.Log = append(n.Log, entry)
	n.host.Save(n.Durable)
	index := len(n.Log)
	for n.commit < index {
		n.advanced.Wait()
	}
	return n.Log[index-1] == entry
}

// Vote handles a candidate's request.
func (n *Node) Vote(request Request, response *Response) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(request.Term)
	isFree := n.VotedFor == nobody || n.VotedFor == request.From
	*response = Response{n.Term, request.Term == n.Term && isFree && isUpToDate(request.Log, n.Log)}
	if response.Granted {
		n.VotedFor = request.From
		n.host.Save(n.Durable) // the vote must survive a crash
		n.election.Reset(electionTimeout())
	}
}

// Append handles a leader's request.
func (n *Node) Append(request Request, response *Response) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(request.Term)
	*response = Response{n.Term, request.Term == n.Term}
	if !response.Granted {
		return
	}
	n.election.Reset(electionTimeout())
	// A delayed request carries a prefix of the log, and must not shorten it.
	if !slices.Equal(request.Log, n.Log[:min(len(request.Log), len(n.Log))]) {
		n.Log = request.Log
		n.host.Save(n.Durable)
	}
	n.advanceCommit(request.Commit)
}

func (n *Node) campaign() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(n.Term + 1)
	n.election.Reset(electionTimeout())
	votes := 0
	n.broadcast("Vote", func(int) {
		if votes++; votes == n.host.Servers/2+1 {
			n.leads, n.matched = true, make([]int, n.host.Servers)
			n.replicate()
		}
	})
}

func (n *Node) replicate() {
	if !n.leads {
		return
	}
	length := len(n.Log)
	n.broadcast("Append", func(server int) {
		n.matched[server] = max(n.matched[server], length)
		index := slices.Sorted(slices.Values(n.matched))[(n.host.Servers-1)/2]
		if lastTerm(n.Log[:index]) == n.Term {
			n.advanceCommit(index)
		}
	})
}

// broadcast calls all servers, including this one. It runs onGrant under the mutex for each server
// that grants the request before the term ends.
func (n *Node) broadcast(method string, onGrant func(server int)) {
	request := Request{n.Term, n.host.ID, n.commit, slices.Clone(n.Log)}
	for server := range n.host.Servers {
		go func() {
			var response Response
			if n.host.Call(server, method, request, &response, callTimeout) != nil {
				return
			}
			n.mu.Lock()
			defer n.mu.Unlock()
			if n.observeTerm(response.Term); response.Granted && n.Term == request.Term {
				onGrant(server)
			}
		}()
	}
}

func (n *Node) observeTerm(term uint64) {
	if term > n.Term {
		n.Term, n.VotedFor, n.leads = term, nobody, false
		n.host.Save(n.Durable)
	}
}

func (n *Node) advanceCommit(index int) {
	n.commit = max(n.commit, index)
	n.advanced.Broadcast()
}

func electionTimeout() time.Duration {
	return minElectionTimeout + time.Duration(rand.Int63n(int64(minElectionTimeout)))
}

func isUpToDate(log, other []bridge.Entry) bool {
	return lastTerm(log) > lastTerm(other) || lastTerm(log) == lastTerm(other) && len(log) >= len(other)
}

func lastTerm(log []bridge.Entry) uint64 {
	if len(log) == 0 {
		return 0
	}
	return log[len(log)-1].Term
}
