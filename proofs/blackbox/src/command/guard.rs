//! The process that ends a child and its descendants, however the command ends.

use std::io;
use std::process::{Child, Command};

/// On Unix, a shell that leads a child's process group, and kills that group when its input ends.
pub(super) struct Guard(Option<Child>);

impl Guard {
    /// Starts a child with its guard.
    #[cfg(unix)]
    pub(super) fn spawn(mut command: Command) -> io::Result<(Child, Self)> {
        use std::io::{Read as _, Write as _};
        use std::os::unix::process::CommandExt as _;
        use std::process::Stdio;

        // A child that uses the terminal gets its whole group stopped, and a script may signal its
        // group when it exits. A wrapper such as `timeout` starts a group with its own id.
        const SCRIPT: &str = "trap '' HUP INT TERM TSTP TTIN TTOU; echo; \
            read -r child && { read -r end; kill -s KILL -- \"-$child\"; }; kill -s KILL 0";
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", SCRIPT]).process_group(0);
        let mut shell =
            shell.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        // The shell writes a line once it ignores the signals.
        shell.stdout.take().expect("it is a pipe").read_exact(&mut [0])?;
        let child = command.process_group(shell.id().cast_signed()).spawn()?;
        // The write fails only if the child has already killed its group.
        _ = writeln!(shell.stdin.as_ref().expect("it is a pipe"), "{}", child.id());
        Ok((child, Self(Some(shell))))
    }

    /// Starts a child. This system has no process groups, so the guard does nothing.
    #[cfg(not(unix))]
    pub(super) fn spawn(mut command: Command) -> io::Result<(Child, Self)> {
        Ok((command.spawn()?, Self(None)))
    }

    /// Kills the child's group.
    pub(super) fn kill(&mut self) {
        // `wait` closes the input of the shell.
        self.0.iter_mut().for_each(|shell| _ = shell.wait());
    }
}
