//! Tasks for two workers, of which one crashes.
//! `cargo run --example distributed_tasks`

use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
use bisim::scheduler::lease_queue::{Client, Queue, Reply, Request, Status};
use bisim::store::{CallId, LeaseId, Server};

const STORE: NodeId = NodeId(0);

/// Gives a client a request, and carries its messages to the store and back. Returns its replies.
fn ask(client: &mut Client, store: &mut Server, request: Request) -> Vec<Reply> {
    let (mut events, mut replies) = (vec![Event::Request(request)], Vec::new());
    while let Some(event) = events.pop() {
        let mut effects: Effects<_> = Effects::new();
        client.handle(event, &mut effects);
        for effect in effects.drain() {
            match effect {
                Effect::Reply { reply, .. } => replies.push(reply),
                Effect::Send { message, .. } => {
                    let mut answers: Effects<_> = Effects::new();
                    store.handle(Event::Message { from: NodeId(1), message }, &mut answers);
                    events.extend(answers.drain().filter_map(|effect| match effect {
                        Effect::Send { message, .. } => {
                            Some(Event::Message { from: STORE, message })
                        }
                        _ => None,
                    }));
                }
                _ => {}
            }
        }
    }
    replies
}

fn main() {
    let (mut store, queue) = (Server::default(), Queue::new("squares", 3));
    let [mut submitter, mut first, mut second] =
        [10; 3].map(|ttl| Client::new(STORE, queue.clone(), ttl, CallId(0)));
    let submit = |number: &str| Request::Submit { id: number.into(), payload: number.into() };
    for number in ["1", "2", "3"] {
        ask(&mut submitter, &mut store, submit(number));
    }
    let replies = ask(&mut first, &mut store, Request::Work { lease: LeaseId(1) });
    println!("the first worker crashes: {replies:?}");
    store.handle(Event::Fired(LeaseId(1)), &mut Effects::<_>::new());
    let work = || Request::Work { lease: LeaseId(2) };
    while let Some(Reply::Claimed(task)) = ask(&mut second, &mut store, work()).pop() {
        println!("the second worker does task {}, attempt {}", task.id, task.attempt);
        let number: u64 = task.payload.to_string().parse().expect("the payload is a number");
        let result = (number * number).to_string().as_str().into();
        let complete = Request::Complete { result, effect: Vec::new() };
        ask(&mut second, &mut store, complete);
    }
    // To submit a task again is to ask for its result.
    let replies = ask(&mut submitter, &mut store, submit("3"));
    assert_eq!(replies, [Reply::Status(Status::Done("9".into()))]);
}

#[test]
fn it_runs() {
    main();
}
