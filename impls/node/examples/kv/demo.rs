//! Three members on this machine, in a temporary folder.
//!
//! Member 1 has the folder `1`, and the files `1.address`, `1.pid` and `1.log`. Its log is locked
//! while it runs. The demo locks the file `running`, and each member exits when that lock is
//! released. So no member outlives the demo, even if the demo is killed.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{self, Command, Stdio};
use std::time::Duration;
use std::{env, thread};

use bisim_node::{Algorithm, Client, Identity, Membership, Node, NodeId};
use tokio::signal::unix::{SignalKind, signal};

use crate::ports::free_address;
use crate::store::Store;
use crate::{Result, require_member};

const RUNNING: &str = "running";
const NEXT: [&str; 8] = [
    "put greeting hello",
    "get greeting",
    "add 5",
    "kill-leader",
    "add 1",
    "replace",
    "status",
    "get greeting",
];

pub(crate) async fn run(algorithm: Algorithm) -> Result<String> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    let folder = tempfile::Builder::new().prefix("kv-").tempdir()?;
    let running = File::create(folder.path().join(RUNNING))?;
    running.lock()?;
    let demo = Demo::find(folder.path())?;
    let result = tokio::select! {
        Err(why) = demo.found(algorithm) => Err(why),
        _ = interrupt.recv() => Ok(()),
        _ = terminate.recv() => Ok(()),
        _ = hangup.recv() => Ok(()),
    };
    demo.members()?.voters().try_for_each(|id| demo.kill(id))?;
    result.map(|()| "\nStopped all members and deleted their data folders.".into())
}

pub(crate) struct Demo {
    folder: PathBuf,
    cluster: String,
}

impl Demo {
    pub(crate) fn find(folder: &Path) -> Result<Self> {
        if !is_locked(&folder.join(RUNNING)) {
            return Err(format!(
                "no demo is running in {}: start one with `kv demo`",
                folder.display()
            )
            .into());
        }
        let folder = folder.canonicalize()?;
        Ok(Self { cluster: folder.file_name().unwrap_or_default().display().to_string(), folder })
    }

    /// Ends this process when the demo ends.
    pub(crate) fn exit_with_it(self) -> Result<()> {
        let running = File::open(self.folder.join(RUNNING))?;
        thread::spawn(move || process::exit(running.lock_shared().is_err().into()));
        Ok(())
    }

    pub(crate) fn client(&self) -> Result<Client<Store>> {
        Ok(Client::new(&self.cluster, self.members()?.iter().map(|(_, address)| address))?)
    }

    async fn found(&self, algorithm: Algorithm) -> Result<()> {
        let mut founders = Membership::default();
        for id in 1..=3 {
            founders = founders.with_voter(NodeId(id), free_address()?);
        }
        for (id, address) in founders.iter() {
            self.create(id, address, &Identity::founder(&self.cluster, algorithm, id, &founders))?;
        }
        println!("{}", self.restart().await?);
        let leader = self.client()?.status().await?.id.0;
        println!(
            "The cluster runs {algorithm}, and member {leader} is the leader. In another terminal, \
             type:\n"
        );
        let [program, folder] =
            [&env::current_exe()?, &self.folder].map(|it| it.display().to_string());
        let command = shlex::try_join([&*program, "--demo", &folder])?;
        for line in NEXT {
            println!("  {command} {line}");
        }
        println!("\nPress Ctrl-C to stop the members and delete their data folders and logs.");
        Ok(())
    }

    pub(crate) async fn kill_leader(&self) -> Result<String> {
        let leader = self.client()?.status().await?.id;
        self.kill(leader)?;
        Ok(format!("killed member {}; `restart` starts it again", leader.0))
    }

    pub(crate) async fn restart(&self) -> Result<String> {
        let mut lines = Vec::new();
        for (id, address) in self.members()?.iter().filter(|(id, _)| !self.runs(*id)) {
            lines.push(self.start(id, address).await?);
        }
        Ok(if lines.is_empty() {
            "all members are already running".into()
        } else {
            lines.join("\n")
        })
    }

    pub(crate) async fn replace(&self, old: Option<NodeId>) -> Result<String> {
        let client = self.client()?;
        let leader = client.status().await?;
        let old = old.or(leader.members.voters().find(|id| !self.runs(*id))).unwrap_or(leader.id);
        require_member(&leader.members, old)?;
        let new = NodeId(self.members()?.voters().last().map_or(1, |id| id.0 + 1));
        let address = free_address()?;
        let identity = Identity::joiner(&self.cluster, leader.algorithm, new, &address);
        self.create(new, &address, &identity)?;
        let started = self.start(new, &address).await?;
        client.change_members(|members| members.without(old).with_voter(new, address)).await?;
        self.kill(old)?;
        _ = fs::remove_file(self.file(old, ".address"));
        _ = fs::remove_dir_all(self.file(old, ""));
        Ok(format!("{started}\nmember {} has replaced member {}", new.0, old.0))
    }

    fn file(&self, id: NodeId, ending: &str) -> PathBuf {
        self.folder.join(format!("{}{ending}", id.0))
    }

    fn members(&self) -> Result<Membership> {
        let mut members = Membership::default();
        for item in fs::read_dir(&self.folder)?.flatten() {
            if let Some(id) = item.file_name().to_string_lossy().strip_suffix(".address") {
                members = members.with_voter(NodeId(id.parse()?), fs::read_to_string(item.path())?);
            }
        }
        Ok(members)
    }

    fn create(&self, id: NodeId, address: &str, identity: &Identity) -> Result<()> {
        Node::create(self.file(id, ""), identity)?;
        Ok(fs::write(self.file(id, ".address"), address)?)
    }

    fn runs(&self, id: NodeId) -> bool {
        is_locked(&self.file(id, ".log"))
    }

    async fn start(&self, id: NodeId, address: &str) -> Result<String> {
        use std::os::unix::process::CommandExt as _;
        let log = File::options().create(true).append(true).open(self.file(id, ".log"))?;
        log.lock()?;
        let mut child = Command::new(env::current_exe()?)
            .args(["--demo".as_ref(), self.folder.as_path(), "serve".as_ref(), &self.file(id, "")])
            .process_group(0)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()?;
        let (pid, client) = (child.id(), self.client()?);
        thread::spawn(move || child.wait());
        fs::write(self.file(id, ".pid"), pid.to_string())?;
        while client.status_of(address).await.is_err() {
            if !self.runs(id) {
                let log = fs::read_to_string(self.file(id, ".log"))?;
                let why = log.lines().last().unwrap_or_default().trim_start_matches("error: ");
                return Err(format!("member {} has stopped: {why}", id.0).into());
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Ok(format!("member {} listens on {address} (process {pid})", id.0))
    }

    fn kill(&self, id: NodeId) -> Result<()> {
        if self.runs(id) {
            let pid: u32 = fs::read_to_string(self.file(id, ".pid"))?.parse()?;
            Command::new("sh").args(["-c", &format!("kill -KILL {pid}")]).output()?;
            File::open(self.file(id, ".log"))?.lock_shared()?;
        }
        Ok(())
    }
}

fn is_locked(path: &Path) -> bool {
    File::open(path).is_ok_and(|file| file.try_lock_shared().is_err())
}
