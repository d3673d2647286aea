//! Tests of operator mistakes. An error or a log line must explain the mistake, and the other
//! members must keep working.

use std::io::Write as _;
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::time::Duration;
use std::{fs, process};

use bisim_node::{Algorithm, Client, Identity, Membership, Node, NodeId, Security};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

use crate::cluster::{Cluster, NAME, PATIENCE, Process, kv, pause};
use crate::ports::free_address;
use crate::store::{Command, Store};

const ONE: NodeId = NodeId(1);
const THREE: NodeId = NodeId(3);

fn serve(folder: impl AsRef<Path>) -> Process {
    Process::start(kv().arg("serve").arg(folder.as_ref()))
}

async fn counts(cluster: &Cluster, count: i64) {
    assert_eq!(cluster.client.call(Command::Add(1)).await, Ok(Some(count)));
}

#[tokio::test]
async fn a_member_rejects_other_clusters_and_malformed_input() {
    let mut cluster = Cluster::new(Algorithm::Raft, &[], None);
    cluster.kill(THREE);
    counts(&cluster, 1).await;
    let (all, fewer) = (&cluster.members, cluster.members.clone().without(NodeId(2)));
    for (name, algorithm, founders, words) in [
        ("other", Algorithm::Raft, all, "is in cluster \"test-cluster\", not \"other\""),
        (NAME, Algorithm::Zab, all, "member 1 runs raft, but member 3 runs zab"),
        (NAME, Algorithm::Raft, &fewer, "members 1 and 3 have different founders"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        Node::create(&folder, &Identity::founder(name, algorithm, THREE, founders)).unwrap();
        let stranger = serve(&folder);
        stranger.prints(words).await;
        pause(250).await;
        assert_eq!(cluster.running[&ONE].output().matches(words).count(), 1);
    }
    let flags = ["add", "1", "--cluster", "other", "--at", cluster.address(ONE)];
    Process::start(kv().args(flags)).fails("check the cluster name").await;
    let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".as_slice();
    let garbage = [b"GET / HTTP/1.1\r\n\r\n".to_vec(), [preface, &[0xff; 999]].concat(), vec![]];
    let _sockets = garbage.map(|bytes| {
        let mut socket = TcpStream::connect(cluster.address(ONE)).unwrap();
        socket.write_all(&bytes).unwrap();
        socket
    });
    cluster.running[&ONE].prints("closed a connection from 127.0.0.1").await;
    counts(&cluster, 2).await;
}

#[tokio::test]
async fn a_bad_port_or_folder_stops_one_member() {
    let mut cluster = Cluster::new(Algorithm::Zab, &["--tick-ms", "50"], None);
    counts(&cluster, 1).await;
    cluster.catches_up(THREE).await;
    let folder = cluster.folder(THREE);
    serve(&folder).fails("is locked by a running member").await;
    cluster.kill(THREE);
    let port = TcpListener::bind(cluster.address(THREE)).unwrap();
    serve(&folder).fails("free the port").await;
    drop(port);

    // Simulate a full disk with a limit on the file size.
    let mut limited = process::Command::new("sh");
    limited.args(["-c", "trap '' XFSZ; ulimit -f 3000; exec \"$0\" serve \"$1\""]);
    let full = Process::start(limited.arg(kv().get_program()).arg(&folder));
    for _ in 0..4 {
        cluster.client.call(Command::Put("k".into(), "v".repeat(1_000_000))).await.unwrap();
    }
    full.fails("free some disk space").await;
    counts(&cluster, 2).await;
    cluster.start(THREE);
    cluster.catches_up(THREE).await;
    pause(300).await;
    cluster.kill(THREE);

    let identity = Identity::founder(NAME, Algorithm::Zab, THREE, &cluster.members);
    assert!(Node::create(&folder, &identity).unwrap_err().to_string().contains("is not empty"));
    let mut journal = fs::read(folder.join("journal.redb")).unwrap();
    journal.iter_mut().skip(5000).step_by(50_000).for_each(|byte| *byte ^= 1);
    fs::write(folder.join("journal.redb"), journal).unwrap();
    serve(&folder).fails("is damaged").await;
    fs::remove_dir_all(&folder).unwrap();
    serve(&folder).fails("holds no member").await;
    Node::create(&folder, &identity).unwrap();
    serve(&folder).fails("has lost state").await;
    counts(&cluster, 3).await;
}

#[tokio::test]
async fn neither_a_joiner_nor_a_client_bridges_two_clusters_of_one_name() {
    let (algorithm, four) = (Algorithm::MultiPaxos, NodeId(4));
    let mut cluster = Cluster::new(algorithm, &["--tick-ms", "30"], None);
    cluster.kill(THREE);
    counts(&cluster, 1).await;
    let (folder, address) = (tempfile::tempdir().unwrap(), cluster.address(THREE).to_owned());
    let alone = Membership::default().with_voter(THREE, &address);
    Node::create(&folder, &Identity::founder(NAME, algorithm, THREE, &alone)).unwrap();
    let _stranger = serve(&folder);
    let other = Client::<Store>::new(NAME, [&address]).unwrap().with_timeout(PATIENCE);
    assert_eq!(other.call(Command::Add(100)).await, Ok(Some(100)));
    pause(50).await; // Wait until the client no longer caches a failed dial of `address`.
    let error = cluster.client.status_of(&address).await.unwrap_err();
    assert!(error.to_string().contains("different founders"), "{error}");

    cluster.members = cluster.members.clone().with_learner(four, free_address().unwrap());
    let identity = Identity::joiner(NAME, algorithm, four, cluster.address(four));
    Node::create(cluster.folder(four), &identity).unwrap();
    cluster.client.change_members(|_| cluster.members.clone()).await.unwrap();
    for count in [2, 3] {
        cluster.start(four);
        counts(&cluster, count).await;
        cluster.catches_up(four).await;
        cluster.running[&four].prints("members 3 and 4 have different founders").await;
        if count == 3 {
            let change = other.change_members(|all| all.with_voter(four, cluster.address(four)));
            assert!(change.await.unwrap_err().to_string().contains("different founders"));
        }
        cluster.kill(four);
    }
    assert_eq!(other.call(Command::Add(1)).await, Ok(Some(101)));
    fs::remove_file(cluster.folder(four).join("origin")).unwrap();
    serve(cluster.folder(four)).fails("`origin` is missing").await;
}

/// Writes a CA certificate, a certificate and its key, with the byte order mark and line endings of
/// Windows. Returns their paths.
fn credentials(folder: &Path, name: &str) -> [String; 3] {
    credentials_with(folder, name, CertificateParams::new(["127.0.0.1".into()]).unwrap())
}

fn credentials_with(folder: &Path, name: &str, own: CertificateParams) -> [String; 3] {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.distinguished_name.push(DnType::CommonName, name);
    let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let certificate = own.signed_by(&key, &authority).unwrap().pem();
    [("ca", authority.pem()), ("pem", certificate), ("key", key.serialize_pem())].map(|it| {
        let path = folder.join(name).with_extension(it.0);
        fs::write(&path, format!("\u{feff}{}", it.1.replace('\n', "\r\n"))).unwrap();
        path.display().to_string()
    })
}

#[tokio::test]
async fn a_member_that_nobody_could_dial_does_not_open() {
    let (folder, member) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let founders = Membership::default().with_voter(ONE, free_address().unwrap());
    Node::create(&member, &Identity::founder(NAME, Algorithm::Raft, ONE, &founders)).unwrap();
    let named = |host: &str| CertificateParams::new([host.into()]).unwrap();
    let (mut for_clients, mut expired) = (named("127.0.0.1"), named("127.0.0.1"));
    for_clients.extended_key_usages.push(rcgen::ExtendedKeyUsagePurpose::ClientAuth);
    expired.not_after = rcgen::date_time_ymd(2001, 1, 1);
    for (own, words) in [
        (named("other.test"), "certificate not valid for name"),
        (for_clients, "server authentication"),
        (expired, "certificate expired"),
    ] {
        let files = credentials_with(folder.path(), "ours", own);
        Process::start(kv().arg("serve").arg(member.path()).arg("--tls").args(files))
            .fails(words)
            .await;
    }
}

#[tokio::test]
async fn both_sides_check_certificates() {
    let folder = tempfile::tempdir().unwrap();
    let [ca, pem, key] = &credentials(folder.path(), "ours");
    let [other_ca, other_pem, other_key] = &credentials(folder.path(), "theirs");
    let mut cluster = Cluster::new(Algorithm::MultiPaxos, &["--tls", ca, pem, key], None);
    let plain = cluster.client.clone().with_timeout(Duration::from_secs(1));
    let read = |path| fs::read(path).unwrap();
    let security = Security::tls(read(ca), read(pem), read(key)).unwrap();
    cluster.client = cluster.client.with_security(security);
    cluster.kill(THREE);
    counts(&cluster, 1).await;

    let wrong = ["serve", "--tls", ca, other_pem, other_key];
    let stranger = Process::start(kv().args(wrong).arg(cluster.folder(THREE)));
    stranger.prints("certificates from one CA").await;
    cluster.running[&ONE].prints("from 127.0.0.1 (invalid peer certificate").await;
    let address = cluster.address(ONE);
    for (address, files, words) in [
        (address, [other_ca, pem, key], "UnknownIssuer"),
        (address, [ca, other_pem, other_key], "certificates from one CA"),
        (&address.replace("127.0.0.1", "localhost"), [ca, pem, key], "not valid for name"),
        (address, [ca, pem, other_key], "cannot set up TLS"),
        (address, [key, pem, key], "the CA certificate is not valid"),
    ] {
        let flags = ["add", "1", "--cluster", NAME, "--at", address, "--tls"];
        Process::start(kv().args(flags).args(files)).fails(words).await;
    }
    assert!(plain.call(Command::Add(1)).await.is_err());
    counts(&cluster, 2).await;
}
