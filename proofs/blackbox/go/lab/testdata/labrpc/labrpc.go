// Package labrpc has the two declarations that the build script edits.
package labrpc

type ClientEnd struct {
}

func (*ClientEnd) Call(string, interface{}, interface{}) bool { panic("Call was not replaced") }
