//! Tests of the driver's backpressure, and of the FIFO links that it provides for Zab.

use bisim::replica::Reply::{Applied, Busy};
use bisim::service::{Member, Raft, Reply, Request};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;

use super::*;
use crate::driver::link::Link;
use crate::driver::{Action, Driver, Tuning};
use crate::machine::{Encoded, pack};

#[test]
fn a_member_replies_busy_while_its_disk_hangs_and_then_batches_its_writes() {
    let me = NodeId(1);
    let member = Member::founding(me, Membership::of([me]), Default::default());
    let tuning = Tuning { tick: PATIENCE, seed: 0, held_bytes: 1000, backlog_bytes: 2000 };
    let mut driver = Driver::<Raft, Encoded<Counter>>::recover(member, Default::default(), tuning);
    let mut step = |client: Option<u64>| {
        let (sequence, command) = (SequenceNumber(1), pack([0; 8], &ADD).unwrap());
        match client.map(ClientId) {
            Some(client) => driver.request(Request::Call(Command { client, sequence, command })),
            None => driver.synced(),
        }
        driver.flush(|| Duration::ZERO)
    };
    // Counts the writes, `Applied` replies and `Busy` replies that the events cause. The event
    // `Some(client)` is a command of that client, and `None` is a completed disk write.
    let mut count = |events: Vec<Option<u64>>| {
        events.into_iter().flat_map(&mut step).fold([0; 3], |[w, a, r], action| match action {
            Action::Write(_) => [w + 1, a, r],
            Action::Reply(Reply::Call(Applied(_))) => [w, a + 1, r],
            Action::Reply(Reply::Call(Busy { .. })) => [w, a, r + 1],
            _ => panic!("a single member does nothing else"),
        })
    };
    count(vec![None; 10]);
    // 100 commands arrive while the disk hangs. 14 records of 145 bytes fill `backlog_bytes`, and
    // 12 commands of 81 bytes fill `held_bytes`. The driver replies `Busy` to the other 74.
    assert_eq!(count((0..100).map(Some).collect()), [1, 0, 74]);
    assert_eq!(count(vec![None; 10]), [1, 26, 0]);
}

#[test]
fn a_link_delivers_frames_in_order_or_reports_a_break() {
    for seed in 0..200 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut ends = [Link::new(1), Link::new(1)];
        // For each end: the number of breaks that it has seen, and since the last break, the number
        // of frames sent and the next frame expected.
        let (mut breaks, mut sent, mut taken) = ([0; 2], [0; 2], [None; 2]);
        let (mut network, mut delivered) = ([Vec::new(), Vec::new()], 0);
        for step in 2..400 {
            let (me, is_faulty) = (rng.usize(..2), step < 300);
            let mut note_break = |sent: &mut [_; 2], taken: &mut [_; 2]| {
                (breaks[me], sent[me], taken[me]) = (breaks[me] + 1, 0, None);
            };
            match rng.u8(..30) {
                fault @ 0..2 if is_faulty => {
                    if fault == 0 {
                        ends[me].renew()
                    } else {
                        ends[me] = Link::new(step)
                    }
                    note_break(&mut sent, &mut taken);
                }
                2 if is_faulty => rng.shuffle(&mut network[me]),
                3 if is_faulty => _ = network[me].pop(),
                4 if is_faulty => network[me].extend_from_within(..),
                _ => {}
            }
            let arriving =
                if is_faulty { rng.usize(..=network[me].len()) } else { network[me].len() };
            for (stamp, link, number) in network[me].drain(..arriving) {
                let arrival = ends[me].arrive(stamp);
                if arrival.broke {
                    note_break(&mut sent, &mut taken);
                }
                if arrival.is_next {
                    assert_eq!(taken[me].unwrap_or((link, 0)), (link, number), "seed {seed}");
                    taken[me] = Some((link, number + 1));
                    delivered += usize::from(!is_faulty);
                }
            }
            network[1 - me].push((ends[me].stamp(), breaks[me], sent[me]));
            sent[me] += 1;
        }
        assert!(delivered > 60, "seed {seed}: the link has not healed");
        ends[0].renew();
        let stamp = ends[0].stamp();
        let arrival = ends[1].arrive(stamp);
        assert!(arrival.broke && arrival.is_next, "the next link carries its first frame");
    }
}
