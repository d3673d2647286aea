// Package lab adapts a solution of the Raft lab of MIT's course 6.5840 (formerly 6.824) to the
// bridge. The script "build" in this folder generates the program that calls [Serve].
package lab

import (
	"bytes"
	"encoding/json"
	"flag"
	"log"
	"os"
	"reflect"
	"strconv"
	"strings"
	"time"

	"bisim/bridge"
)

// Raft is the part of a solution's interface that all supported years share.
type Raft interface {
	Start(command any) (index, term int, isLeader bool)
	GetState() (term int, isLeader bool)
	Snapshot(index int, snapshot []byte)
}

// logViewer is a solution that also shows the entries after its snapshot.
type logViewer interface {
	BisimLog() (snapshotIndex, snapshotTerm int, terms []int, commands []any)
}

type persister interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
}

// Call is the type of the course's ClientEnd.Call.
type Call = func(method string, args, reply any) bool

// Serve runs a solution in [bridge.Serve]. Its arguments are the solution's Make, and a function
// that creates a ClientEnd. The course's types are parameters, because their packages vary by year.
func Serve[End, Persister, ApplyMsg any, R Raft](
	makeRaft func([]*End, int, *Persister, chan ApplyMsg) R, makeEnd func(Call) *End,
) {
	tick := flag.Duration("tick", 30*time.Millisecond, "about a tenth of the election timeout")
	snapshots := flag.Bool("snapshots", true, "call Snapshot")
	flag.Parse()
	bridge.Serve(*tick, func(host *bridge.Host) bridge.Server {
		// In the course's network, a lost call fails either soon or after seconds.
		timeout := []time.Duration{120 * time.Millisecond, 3 * time.Second}[host.Seed%2]
		peers := make([]*End, host.Servers)
		for to := range peers {
			peers[to] = makeEnd(func(method string, args, reply any) bool {
				return host.Call(to, strings.TrimPrefix(method, "Raft."), args, reply, timeout) == nil
			})
		}
		storage, applyCh := new(Persister), make(chan ApplyMsg)
		s := &service{host: host, persister: any(storage).(persister)}
		if *snapshots {
			s.snapshotInterval = []int{0, 3, 10}[host.Seed%3]
		}
		s.loadDisk()
		s.raft = makeRaft(peers, host.ID, storage, applyCh)
		go func() {
			for message := range applyCh {
				s.apply(reflect.ValueOf(message))
			}
		}()
		// A command is a string, because JSON would turn an integer inside an `any` into a float.
		propose := func(command uint64) { s.raft.Start("c" + strconv.FormatUint(command, 10)) }
		return bridge.Server{Handlers: s.raft, Propose: propose, View: s.view}
	})
}

// service is the state machine on top of a solution. Its state is the list of applied commands.
type service struct {
	host             *bridge.Host
	raft             Raft
	persister        persister
	saved            struct{ State, Snapshot []byte } // the contents of the host's disk
	snapshotInterval int                              // in entries; 0 means never
	asksToInstall    bool                             // whether this year has CondInstallSnapshot
	applied          []uint64                         // view reads it only while apply is blocked
}

func (s *service) loadDisk() {
	s.host.Load(&s.saved)
	switch p := s.persister.(type) {
	case interface{ Save(_, _ []byte) }:
		p.Save(s.saved.State, s.saved.Snapshot)
	case interface{ SaveStateAndSnapshot(_, _ []byte) }:
		p.SaveStateAndSnapshot(s.saved.State, s.saved.Snapshot)
		s.asksToInstall = true
	default:
		fatalf("the Persister has no method Save; restore the course's persister.go")
	}
	s.restore(s.saved.Snapshot)
}

func (s *service) saveDisk() {
	state, snapshot := s.persister.ReadRaftState(), s.persister.ReadSnapshot()
	if !bytes.Equal(state, s.saved.State) || !bytes.Equal(snapshot, s.saved.Snapshot) {
		s.saved.State, s.saved.Snapshot = state, snapshot
		s.host.Save(s.saved)
	}
}

func (s *service) restore(snapshot []byte) {
	s.applied = nil
	if len(snapshot) > 0 && json.Unmarshal(snapshot, &s.applied) != nil {
		fatalf("the snapshot %.40q was never passed to Snapshot; keep its bytes unchanged", snapshot)
	}
}

// apply handles an ApplyMsg.
func (s *service) apply(message reflect.Value) {
	field := message.FieldByName
	if field("SnapshotValid").Bool() {
		s.install(int(field("SnapshotTerm").Int()), int(field("SnapshotIndex").Int()), field("Snapshot").Bytes())
	} else if field("CommandValid").Bool() {
		index := int(field("CommandIndex").Int())
		if index != len(s.applied)+1 {
			fatalf("applyCh delivers index %d after index %d; apply each entry once, in order", index, len(s.applied))
		}
		s.applied = append(s.applied, commandNumber(field("Command").Interface()))
		if s.snapshotInterval > 0 && index%s.snapshotInterval == 0 {
			snapshot, _ := json.Marshal(s.applied) // integers always encode
			s.raft.Snapshot(index, snapshot)
		}
	}
}

func (s *service) install(term, index int, snapshot []byte) {
	raft, canAsk := s.raft.(interface{ CondInstallSnapshot(int, int, []byte) bool })
	if s.asksToInstall && canAsk && !raft.CondInstallSnapshot(term, index, snapshot) {
		return
	}
	if s.restore(snapshot); len(s.applied) != index {
		fatalf("applyCh delivers a snapshot of %d entries with the SnapshotIndex %d", len(s.applied), index)
	}
}

func (s *service) view() bridge.View {
	s.saveDisk()
	term, leads := s.raft.GetState()
	viewer, showsLog := s.raft.(logViewer)
	if !showsLog {
		return bridge.Committed(leads, s.applied)
	}
	compacted, snapshotTerm, terms, commands := viewer.BisimLog()
	if compacted < 0 || len(terms) != len(commands) {
		fatalf("BisimLog must return an index of at least 0, and one term for each command")
	}
	entries := make([]bridge.Entry, len(terms))
	for i := range entries {
		command, index := commandNumber(commands[i]), compacted+i+1
		if index <= len(s.applied) && s.applied[index-1] != command {
			fatalf("applyCh delivered c%d at index %d, where BisimLog shows c%d", s.applied[index-1], index, command)
		}
		entries[i] = bridge.Entry{Term: uint64(terms[i]), Command: command}
	}
	view := bridge.Raft(uint64(term), leads, entries, uint64(max(compacted, len(s.applied))))
	return view.AfterSnapshot(uint64(compacted), uint64(max(snapshotTerm, 0)))
}

// commandNumber returns the number of a proposed command, or 0 for any other value, such as a no-op.
func commandNumber(command any) uint64 {
	text, _ := command.(string)
	number, _ := strconv.ParseUint(strings.TrimPrefix(text, "c"), 10, 64)
	return number
}

// fatalf has its own logger, because solutions often silence the default one.
var fatalf = log.New(os.Stderr, "lab: ", 0).Fatalf
