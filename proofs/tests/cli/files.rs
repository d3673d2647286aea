//! Logs, traces and lists of hosts, as other programs and editors write them.
