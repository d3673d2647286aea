// Package backup has the lab's interface, but is no Raft. Server 0 always leads, and sends its
// commands and its latest snapshot to server 1.
package backup

import (
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"course/labrpc"
)

type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	Command                                   interface{}
	Snapshot                                  []byte
	CommandIndex, SnapshotIndex, SnapshotTerm int
}

type Persister struct{ state, snapshot []byte }

func (p *Persister) Save(state, snapshot []byte) { p.state, p.snapshot = state, snapshot }
func (p *Persister) ReadRaftState() []byte       { return p.state }
func (p *Persister) ReadSnapshot() []byte        { return p.snapshot }

type State struct {
	Commands      []interface{}
	SnapshotIndex int
	SnapshotData  []byte
}

type Server struct {
	mu        sync.Mutex // guards state
	state     State
	leads     bool
	persister *Persister
}

func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Server {
	fmt.Println("a print must not disturb the protocol")
	s := &Server{leads: me == 0, persister: persister}
	json.Unmarshal(persister.ReadRaftState(), &s.state) // fails on an empty disk
	go func(applied int) {
		for range time.Tick(30 * time.Millisecond) {
			state := s.update(func() {})
			if applied < state.SnapshotIndex {
				applied = state.SnapshotIndex
				applyCh <- ApplyMsg{SnapshotValid: true, Snapshot: state.SnapshotData, SnapshotIndex: applied}
			}
			for ; applied < len(state.Commands); applied++ {
				applyCh <- ApplyMsg{CommandValid: true, Command: state.Commands[applied], CommandIndex: applied + 1}
			}
			if s.leads {
				go peers[1].Call("Raft.Copy", &state, new(bool))
			}
		}
	}(s.state.SnapshotIndex)
	return s
}

// update changes the state, saves it, and returns it.
func (s *Server) update(change func()) State {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	encoded, _ := json.Marshal(s.state)
	s.persister.Save(encoded, s.state.SnapshotData)
	return s.state
}

func (s *Server) GetState() (int, bool) { return 1, s.leads }

func (s *Server) Start(command interface{}) (int, int, bool) {
	return len(s.update(func() { s.state.Commands = append(s.state.Commands, command) }).Commands), 1, true
}

func (s *Server) Snapshot(index int, data []byte) {
	s.update(func() { s.state.SnapshotIndex, s.state.SnapshotData = index, data })
}

func (s *Server) Copy(state *State, _ *bool) {
	s.update(func() {
		if len(state.Commands) > len(s.state.Commands) {
			s.state = *state
		}
	})
}
