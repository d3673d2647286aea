//! Three clients increment one counter in etcd concurrently. Each increment applies exactly once.
//! `cargo run -p bisim-client --example counter`, with an etcd at 127.0.0.1:2379.

use bisim_client::{Counter, Error, Etcd};

async fn add(etcd: &Etcd) -> Result<(), Error> {
    let mut counter = Counter::new(etcd, "example/count");
    for _ in 0..10 {
        counter.add(1).await?;
    }
    Ok(())
}

pub(crate) async fn run(etcd: &Etcd) -> Result<(), Error> {
    let counter = Counter::new(etcd, "example/count");
    let before = counter.value().await?;
    tokio::try_join!(add(etcd), add(etcd), add(etcd))?;
    println!("the counter went from {before} to {}", counter.value().await?);
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    run(&Etcd::connect(["http://127.0.0.1:2379"]).await?).await
}
