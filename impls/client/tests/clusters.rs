//! Endpoints of different clusters, and healthy lists that resemble them.

use bisim::store::{Range, Request};
use bisim_client::{Error, Etcd, Lock, Options};

use crate::deployment::{proxy, use_everything};
use crate::server::{Server, filled, free_address, soon, until, write};

tests! {
    [ETCD]:
        clusters_with_one_id_are_told_apart,
        one_cluster_is_accepted_under_any_names_and_keeps_no_lease;
    [ETCD, ETCDCTL]:
        a_failover_to_another_cluster_stops_the_connection;
}

fn is_mixed(error: Error) -> bool {
    matches!(error, Error::Refused(why) if why.contains("different clusters"))
}

async fn clusters_with_one_id_are_told_apart() {
    let peer = format!("http://{}", free_address());
    let cluster = format!("a={peer}");
    let flags = ["--name=a", "--initial-advertise-peer-urls", &peer, "--initial-cluster", &cluster];
    let start = || Server::with(&flags, Options::new());
    let ((own, _), (mut twin, _)) = tokio::join!(start(), start());
    // The lease of the check must be gone at once, not only after its time to live.
    Etcd::connect([&own.endpoint; 2]).await.unwrap();
    assert_eq!(own.leases(), 0.0);

    let endpoints = [own.endpoint.clone(), twin.endpoint.clone()];
    // On a busy machine, the twin may be silent for so long that `connect` leaves it for later.
    until(async || Etcd::connect(&endpoints).await.is_err_and(is_mixed)).await;
    until(async || own.leases() + twin.leases() == 0.0).await;

    twin.kill();
    let etcd = Etcd::connect(&endpoints).await.unwrap();
    let lock = Lock::new(&etcd, "lock", 600);
    let guard = lock.acquire().await.unwrap();
    twin.restart();
    soon(guard.lost()).await;
    assert!(is_mixed(lock.acquire().await.unwrap_err()));
}

async fn a_failover_to_another_cluster_stops_the_connection() {
    for has_password in [false, true] {
        // This user may read no key, so only the response to the login has the cluster's id.
        let user = Options::new().with_user("anna", "secret");
        let start = || Server::with(&["--bcrypt-cost=4"], user.clone());
        let ((own, direct), (mut foreign, stranger)) = tokio::join!(start(), start());
        // Without a password, the foreign revision is the higher one. With one, the token holds a
        // log index for which the foreign server would wait.
        for _ in 0..20 {
            write(if has_password { &direct } else { &stranger }, filled("key", 1)).await;
        }
        for server in [&own, &foreign].into_iter().filter(|_| has_password) {
            server.etcdctl("user add root:root").await;
            server.etcdctl("user add anna:secret").await;
            server.etcdctl("auth enable").await;
        }
        foreign.kill();
        let etcd = Etcd::connect_with([&own.endpoint, &foreign.endpoint], user).await.unwrap();
        drop(own);
        foreign.restart();
        let read = Request::from(Range::of(&"key".into()));
        until(async || is_mixed(etcd.execute(&read).await.unwrap_err())).await;
    }
}

async fn one_cluster_is_accepted_under_any_names_and_keeps_no_lease() {
    let (mut servers, _) = Server::cluster(3).await;
    let (_proxy, _, proxied) = soon(proxy(&servers[0], Options::new())).await;
    let mut endpoints = Vec::from_iter(servers.iter().map(|server| server.endpoint.clone()));
    endpoints.extend([endpoints[0].replace("127.0.0.1", "localhost"), proxied]);
    Etcd::connect(&endpoints).await.unwrap();
    until(async || servers[0].leases() == 0.0).await;
    assert!(servers[0].metric("etcd_debugging_lease_granted_total") > 0.0);

    // The first attempts may fail while the others elect a leader.
    let is_accepted =
        async || Etcd::connect(&endpoints).await.map_err(|why| assert!(!is_mixed(why))).is_ok();
    servers[2].signal("STOP");
    until(is_accepted).await;
    servers[2].kill();
    until(is_accepted).await;
    let etcd = Etcd::connect(&endpoints).await.unwrap();
    servers[2].restart();
    use_everything(&etcd).await;
}
