module bisim/bridge

go 1.25
