//! TLS and passwords, on a real etcd.

use std::path::Path;
use std::process::Command;
use std::{fs, process};

use bisim::store::{Keys, Operation, Revision};
use bisim_client::{Counter, Error, Etcd, Lock, Options};
use bisim_test_support::output;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

use crate::deployment::{proxy, use_all_but_a_watch, use_everything};
use crate::server::{Server, filled, soon, write};

tests! {
    [ETCD]:
        both_sides_check_certificates;
    [ETCD, ETCDCTL]:
        a_user_logs_in_again_when_the_token_is_void;
}

type Authority = CertifiedIssuer<'static, KeyPair>;

fn authority(name: &str) -> Authority {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.distinguished_name.push(DnType::CommonName, name);
    Authority::self_signed(params, KeyPair::generate().unwrap()).unwrap()
}

/// Issues a certificate for 127.0.0.1, and returns it with its private key, both as PEM.
fn issue(authority: &Authority) -> (String, String) {
    let key = KeyPair::generate().unwrap();
    let params = CertificateParams::new(["127.0.0.1".into()]).unwrap();
    (params.signed_by(&key, authority).unwrap().pem(), key.serialize_pem())
}

/// Returns the error with which connecting fails. Retries after a timeout on a busy machine.
async fn failure(endpoint: &str, options: Options) -> Error {
    let connect = async {
        loop {
            match Etcd::connect_with([endpoint], options.clone()).await.unwrap_err() {
                Error::Unanswered(why) if why.starts_with("no response") => {}
                error => return error,
            }
        }
    };
    soon(connect).await
}

async fn both_sides_check_certificates() {
    let (ca, stranger) = (authority("ours"), authority("theirs"));
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("tls-{}", process::id()));
    fs::create_dir_all(&folder).unwrap();
    let (certificate, key) = issue(&ca);
    let files =
        [("--trusted-ca-file", ca.pem()), ("--cert-file", certificate), ("--key-file", key)];
    let files = files.map(|(flag, text)| {
        fs::write(folder.join(flag), text).unwrap();
        [flag.into(), folder.join(flag).display().to_string()]
    });
    let flags = files.iter().flatten().map(String::as_str).chain(["--client-cert-auth"]);
    let (certificate, key) = issue(&ca);
    let anonymous = Options::new().with_ca(format!("\u{feff}{}", ca.pem().replace('\n', "\r\n")));
    let utf16 = |text: &str| {
        Vec::from_iter(format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes))
    };
    let right = anonymous.clone().with_identity(utf16(&certificate), utf16(&key));
    let (server, etcd) = Server::with(&Vec::from_iter(flags), right.clone()).await;
    use_everything(&etcd).await;
    assert!(!format!("{etcd:?}").contains(key.lines().nth(1).unwrap()));
    let url = &server.endpoint;
    let names = [url.replace("https://", ""), url.clone()];
    Etcd::connect_with(names, right.clone().with_ca(utf16(&ca.pem()))).await.unwrap();

    let (foreign, foreign_key) = issue(&stranger);
    for (endpoint, options, cause) in [
        (url, right.clone().with_ca(stranger.pem()), "UnknownIssuer"),
        (&url.replace("127.0.0.1", "localhost"), right.clone(), "not valid for name"),
        (&url.replace("https", "http"), right.clone(), "write https://"),
        (url, right.clone().with_ca("ca.pem"), "PEM"),
        (url, right.clone().with_identity(&certificate, "key.pem"), "PEM"),
        (url, right.clone().with_identity(&certificate, &foreign_key), "KeyMismatch"),
    ] {
        let error = failure(endpoint, options).await;
        assert!(matches!(&error, Error::Refused(why) if why.contains(cause)), "{cause}: {error}");
    }
    for options in [anonymous, right.with_identity(foreign, foreign_key)] {
        let error = failure(url, options).await;
        assert!(error.to_string().contains("client certificate"), "{error}");
    }
    fs::remove_dir_all(folder).unwrap();
}

async fn a_user_logs_in_again_when_the_token_is_void() {
    let anna = Options::new().with_user("anna", "secret");
    let (server, early) = Server::with(&["--bcrypt-cost=4"], anna.clone()).await;
    let grant = "--user=root:root role grant-permission app --prefix readwrite app/";
    for command in [
        "user add root:root",
        "user add anna:secret",
        "role add app",
        "user grant-role anna app",
        "auth enable",
        grant,
    ] {
        server.etcdctl(command).await;
    }
    write(&early, filled("app/value", 1)).await;
    let etcd = Etcd::connect_with([&server.endpoint; 2], anna.clone()).await.unwrap();
    let guard = Lock::new(&etcd, "app/held", 600).acquire().await.unwrap();
    assert!(matches!(guard.write(vec![filled("other", 1)]).await, Err(Error::Refused(_))));
    assert!(matches!(Counter::new(&etcd, "other").add(1).await, Err(Error::Refused(_))));
    // Disabling and re-enabling authentication invalidates all tokens, so clients must log in
    // again.
    let logins = || server.metric("grpc_server_started_total{grpc_method=\"Authenticate\"");
    server.etcdctl("--user=root:root auth disable").await;
    server.etcdctl("auth enable").await;
    let before = logins();
    let mut watch = early.watch(&"app/value".into(), Revision(0)).await.unwrap();
    guard.write(vec![filled("app/value", 1)]).await.unwrap();
    soon(watch.next()).await.unwrap();
    assert!(logins() > before);
    use_everything(&etcd).await;
    let shown = format!("{etcd:?} {guard:?} {watch:?}");
    assert!(!shown.contains("secret") && shown.contains("Sensitive"), "{shown}");
    write(&etcd, Operation::DeleteRange(Keys::prefix(&"app/".into()))).await;
    // With passwords, the proxies of etcd 3.5.30 and 3.7.1 cannot renew a lease.
    if output(Command::new("etcd").arg("--version")).stdout.starts_with(b"etcd Version: 3.4.") {
        let (_proxy, proxied, _) = soon(proxy(&server, anna)).await;
        use_all_but_a_watch(&proxied).await;
    }

    let wrong = Options::new().with_user("anna", "secret?");
    for (options, cause) in [(wrong, "authentication failed"), (Options::new(), "with_user")] {
        let error = failure(&server.endpoint, options).await;
        assert!(matches!(&error, Error::Refused(why) if why.contains(cause)), "{error}");
        assert!(!error.to_string().contains("secret"));
    }
    let error = failure(&server.endpoint.replace("//", "//anna:secret,@"), Options::new()).await;
    assert!(matches!(&error, Error::Address(shown) if !shown.contains("secret")), "{error}");
}
