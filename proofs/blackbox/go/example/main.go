// This program connects the Raft of raft.go to bisim-blackbox.
package main

import (
	"time"

	"bisim/bridge"
)

func main() {
	bridge.Serve(20*time.Millisecond, func(host *bridge.Host) bridge.Server {
		node := StartNode(host)
		return bridge.Server{
			Handlers: node,
			Propose: func(command uint64) {
				if node.Submit(command) {
					host.Acknowledge(command)
				}
			},
			View: func() bridge.View {
				node.mu.Lock()
				defer node.mu.Unlock()
				return bridge.Raft(node.Term, node.leads, node.Log, uint64(node.commit))
			},
		}
	})
}
