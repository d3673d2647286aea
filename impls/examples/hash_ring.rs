//! Ten caches: the keys that move when one of them goes, and the requests for a hot key.
//! `cargo run --example hash_ring`

use std::error::Error;

use bisim::hash_ring::{BoundedRequests, HashRing, LoadFactor, RingHash, WyHash};

fn main() -> Result<(), Box<dyn Error>> {
    let caches: Vec<_> = (0..10).map(|number| format!("cache-{number}")).collect();
    let before = HashRing::of(caches)?;
    let mut after = before.clone();
    after.remove("cache-3");

    let keys: Vec<_> = (0..100_000).map(|user| format!("user:{user}")).collect();
    let moved = keys.iter().filter(|key| before.node(key) != after.node(key)).count();
    let hashes = keys.iter().map(|key| WyHash::default().hash(key.as_bytes()));
    let moved_by_remainder = hashes.filter(|hash| hash % 10 != hash % 9).count();
    println!("cache-3 goes, and {} % of the keys move", moved * 100 / keys.len());
    println!("hash % 10 becomes hash % 9: {} %", moved_by_remainder * 100 / keys.len());

    // At most 1.25 times the average: ceil(1.25 * 100 / 10) = 13 requests for each cache.
    let mut requests = BoundedRequests::new(before, LoadFactor::new(1.25)?);
    for _ in 0..100 {
        requests.acquire("user:42").ok_or("there are caches")?;
    }
    println!("100 requests at once for user:42, its owner first:");
    for cache in requests.ring().replicas("user:42") {
        println!("  {cache} serves {}", requests.load(cache));
    }
    assert_eq!(requests.load(requests.ring().node("user:42").ok_or("there are caches")?), 13);
    Ok(())
}

#[test]
fn it_runs() -> Result<(), Box<dyn Error>> {
    main()
}
