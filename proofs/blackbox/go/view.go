package bridge

import "slices"

// View is the part of a server's state that the tests check. Create it with [Committed] or [Raft].
type View struct {
	isRaft, leads bool
	term, commit  uint64
	snapshot      [2]uint64   // the index and the term of the last compacted entry
	log           [][2]uint64 // terms and commands; not nil if isRaft
	committed     []uint64    // not nil unless isRaft
}

// Entry is an entry of a Raft log. Its Command is 0 if no client proposed it.
type Entry struct{ Term, Command uint64 }

// Committed returns the view of any replicated log. It copies the committed commands.
func Committed(leads bool, commands []uint64) View {
	return View{leads: leads, committed: append([]uint64{}, commands...)}
}

// Raft returns the view of a Raft server, which finds more bugs than [Committed]. It copies the
// log, whose first entry has the index 1.
func Raft(term uint64, leads bool, log []Entry, commitIndex uint64) View {
	pairs := make([][2]uint64, len(log))
	for i, entry := range log {
		pairs[i] = [2]uint64{entry.Term, entry.Command}
	}
	return View{isRaft: true, term: term, leads: leads, log: pairs, commit: commitIndex}
}

// AfterSnapshot returns a view whose entries begin after the compacted entry with this index and term.
func (v View) AfterSnapshot(index, term uint64) View {
	v.snapshot = [2]uint64{index, term}
	return v
}

func (v View) equal(w View) bool {
	return v.leads == w.leads && v.term == w.term && v.commit == w.commit && v.snapshot == w.snapshot &&
		slices.Equal(v.log, w.log) && slices.Equal(v.committed, w.committed)
}

func (v View) addTo(r reply) {
	r["leads"], r["snapshot"] = v.leads, v.snapshot
	if v.isRaft {
		r["term"], r["log"], r["commit"] = v.term, v.log, v.commit
	} else {
		r["committed"] = v.committed
	}
}
