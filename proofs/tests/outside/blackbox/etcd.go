// Etcd's Raft as a server for the command bisim-blackbox. `.ci/deep outside` tests it.
package main

import (
	"encoding/json"
	"io"
	"log"
	"math"
	"math/rand"
	"os"
	"strconv"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

// disk is the state that survives a crash. An entry of the log is a term and a command.
type disk struct {
	Hard pb.HardState
	Log  [][2]uint64
}

type request struct {
	Type                       string
	ID, Servers, Seed, Command uint64
	Disk                       disk
	Message                    pb.Message
}

// storage supplies the members, so that the log needs no entries for them.
type storage struct {
	*raft.MemoryStorage
	voters []uint64
}

func (s storage) InitialState() (pb.HardState, pb.ConfState, error) {
	hard, _, err := s.MemoryStorage.InitialState()
	return hard, pb.ConfState{Voters: s.voters}, err
}

// server has its own election timer, because that of the node cannot be seeded.
type server struct {
	node   *raft.RawNode
	store  storage
	random *rand.Rand
	timer  int
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (s *server) resetTimer() { s.timer = 10 + s.random.Intn(10) }

func (s *server) start(r request) (err error) {
	s.store, s.random = storage{raft.NewMemoryStorage(), nil}, rand.New(rand.NewSource(int64(r.Seed)))
	for id := uint64(1); id <= r.Servers; id++ {
		s.store.voters = append(s.store.voters, id)
	}
	must(s.store.SetHardState(r.Disk.Hard))
	for i, entry := range r.Disk.Log {
		data := strconv.AppendUint(nil, entry[1], 10)
		must(s.store.Append([]pb.Entry{{Index: uint64(i + 1), Term: entry[0], Data: data}}))
	}
	s.resetTimer()
	s.node, err = raft.NewRawNode(&raft.Config{
		ID: r.ID + 1, ElectionTick: 10, HeartbeatTick: 3, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256,
		Storage: s.store, Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	return err
}

func (s *server) tick() error {
	if s.node.BasicStatus().RaftState == raft.StateLeader {
		s.node.Tick()
	} else if s.timer--; s.timer == 0 {
		s.resetTimer()
		return s.node.Campaign()
	}
	return nil
}

func (s *server) receive(message pb.Message) error {
	err := s.node.Step(message)
	status := s.node.BasicStatus()
	// The timer starts again when the node hears from its leader, or from the candidate of its choice.
	if message.Term == status.Term && (message.From == status.Lead || message.From == status.Vote) {
		s.resetTimer()
	}
	return err
}

func (s *server) saved() disk {
	hard, _, err := s.store.InitialState()
	must(err)
	saved := disk{hard, [][2]uint64{}}
	if last, _ := s.store.LastIndex(); last > 0 {
		entries, err := s.store.Entries(1, last+1, math.MaxUint64)
		must(err)
		for _, entry := range entries {
			command, _ := strconv.ParseUint(string(entry.Data), 10, 64) // A no-op gives 0.
			saved.Log = append(saved.Log, [2]uint64{entry.Term, command})
		}
	}
	return saved
}

// reply performs the node's work, and returns the fields that it has changed.
func (s *server) reply(isFirst bool) map[string]any {
	reply, send := map[string]any{}, [][2]any{}
	hasChanged, mustSave := isFirst, isFirst
	for s.node.HasReady() {
		ready := s.node.Ready()
		must(s.store.Append(ready.Entries))
		if !raft.IsEmptyHardState(ready.HardState) {
			must(s.store.SetHardState(ready.HardState))
		}
		hasChanged = hasChanged || ready.SoftState != nil || !raft.IsEmptyHardState(ready.HardState)
		mustSave = mustSave || ready.MustSync
		for _, message := range ready.Messages {
			send = append(send, [2]any{message.To - 1, message})
			reply["send"] = send
		}
		s.node.Advance(ready)
	}
	if hasChanged {
		status := s.node.BasicStatus()
		reply["leads"] = status.RaftState == raft.StateLeader
		reply["term"], reply["commit"] = status.Term, status.Commit
	}
	if mustSave {
		saved := s.saved()
		reply["disk"], reply["log"] = saved, saved.Log
	}
	return reply
}

func main() {
	var s server
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for in.More() {
		var r request
		must(in.Decode(&r))
		switch r.Type {
		case "start":
			must(s.start(r))
		case "tick":
			must(s.tick())
		case "receive":
			must(s.receive(r.Message))
		case "propose":
			must(s.node.Propose(strconv.AppendUint(nil, r.Command, 10)))
		}
		must(out.Encode(s.reply(r.Type == "start")))
	}
}
