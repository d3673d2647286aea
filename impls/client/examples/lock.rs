//! Two clients try to sell the last ticket. A lock in etcd ensures that only one of them does.
//! `cargo run -p bisim-client --example lock`, with an etcd at 127.0.0.1:2379.

use std::error::Error;

use bisim::store::{Answer, Bytes, Put, Range};
use bisim_client::{Etcd, Lock};

/// Sells the ticket, if it is still there.
async fn sell(etcd: &Etcd, seller: &str) -> Result<(), Box<dyn Error>> {
    let guard = Lock::new(etcd, "example/lock", 10).acquire().await?;
    let ticket = Bytes::from("example/ticket");
    let found = etcd.execute(&Range::of(&ticket).into()).await??;
    let is_there = matches!(found.answer, Answer::Range { count: 0, .. });
    if is_there {
        // If this client pauses here until the other one holds the lock, etcd rejects the write.
        guard.write(vec![Put::new(&ticket, seller).into()]).await?;
    }
    println!(
        "{seller} holds the lock with fencing token {:?}; sold the ticket: {is_there}",
        guard.token()
    );
    Ok(guard.release().await?)
}

pub(crate) async fn run(etcd: &Etcd) -> Result<(), Box<dyn Error>> {
    tokio::try_join!(sell(etcd, "anna"), sell(etcd, "bert"))?;
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    run(&Etcd::connect(["http://127.0.0.1:2379"]).await?).await
}
