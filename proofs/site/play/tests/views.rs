//! The module, without a browser: puzzles, links, and random play.

use std::collections::BTreeMap;

use bisim_play::view;
use bisim_small_proofs::edits::{PAXOS, RAFT, RING};
use serde_json::{Value, json};

const ALGORITHMS: [&str; 6] = ["raft", "paxos", "hash-ring", "mutex", "counter", "thread-pool"];

#[derive(serde::Deserialize)]
struct Puzzle {
    bug: String,
    invariant: String,
    #[serde(default)]
    incidents: Vec<String>,
    #[serde(default)]
    start: String,
    solution: String,
}

fn puzzles() -> BTreeMap<String, Vec<Puzzle>> {
    toml::from_str(include_str!("../puzzles.toml")).expect("the file lists puzzles")
}

fn list<'a>(view: &'a Value, key: &str) -> &'a [Value] {
    view[key].as_array().expect("the view has this list")
}

fn broken(view: &Value) -> Vec<&str> {
    let broken =
        list(view, "invariants").iter().filter(|invariant| !invariant["broken_at"].is_null());
    broken.filter_map(|invariant| invariant["name"].as_str()).collect()
}

fn differences(view: &Value) -> Vec<&str> {
    list(view, "steps").iter().filter_map(|step| step["difference"].as_str()).collect()
}

/// Plays a link whose moves are separated by spaces. `rv`, `v`, `ae` and `ack` abbreviate the
/// deliveries of Raft's four messages.
#[track_caller]
fn play(link: &str) -> Value {
    let kinds =
        [("rv", "requestvote"), ("v", "vote"), ("ae", "appendentries"), ("ack", "appended")];
    let link = kinds.iter().fold(link.replace([' ', '\n'], ","), |link, (short, kind)| {
        link.replace(&format!(",{short}-"), &format!(",deliver-{kind}-"))
    });
    let end = view(&link);
    assert_eq!(end["error"], Value::Null, "{link}");
    end
}

fn invariant<'a>(view: &'a Value, name: &str) -> &'a Value {
    list(view, "invariants").iter().find(|it| it["name"] == name).expect("it is an invariant")
}

#[track_caller]
fn assert_correct(link: &str, view: &Value) {
    assert_eq!((broken(view), differences(view)), (vec![], vec![]), "{link}");
}

#[test]
fn each_solution_breaks_its_invariant_with_its_last_move() {
    for (algorithm, puzzles) in puzzles() {
        for Puzzle { bug, invariant: name, start, solution, .. } in puzzles {
            assert_correct(&bug, &play(&format!("{algorithm}:{bug}/{start}")));
            let end = play(&format!("{algorithm}:{bug}/{start} {solution}"));
            assert_eq!(invariant(&end, &name)["broken_at"], list(&end, "steps").len(), "{bug}");
            assert_eq!(differences(&end).len(), 1, "{bug} marks the first difference");
        }
    }
}

/// The correct code does not offer some moves of a solution. Those are left out.
#[test]
fn no_solution_breaks_the_correct_code() {
    for (algorithm, puzzles) in puzzles() {
        for Puzzle { start, solution, .. } in puzzles {
            let mut link = format!("{algorithm}/");
            for name in start.split_whitespace().chain(solution.split_whitespace()) {
                let next = view(&format!("{link}{name}"));
                if next["error"].is_null() {
                    link += &format!("{name},");
                    assert_correct(&link, &next);
                }
            }
            assert!(link.ends_with(','), "the correct code plays no move of {solution}");
        }
    }
}

#[test]
fn every_safety_edit_is_a_puzzle() {
    let puzzles = puzzles();
    assert!(ALGORITHMS.iter().all(|name| !puzzles[*name].is_empty()));
    for (algorithm, file) in [("raft", RAFT), ("paxos", PAXOS), ("hash-ring", RING)] {
        for edit in file.edits {
            let is_puzzle = puzzles[algorithm].iter().any(|puzzle| puzzle.bug == edit.slug);
            let slug = edit.slug;
            assert_eq!(is_puzzle, !edit.only_progress, "{algorithm}, {slug}: update puzzles.toml");
        }
    }
}

#[test]
fn every_incident_is_in_the_catalogue() {
    let catalogue = include_str!("../../../../docs/known-bugs.md");
    for incident in puzzles().into_values().flatten().flat_map(|puzzle| puzzle.incidents) {
        assert!(catalogue.contains(&incident), "docs/known-bugs.md lacks {incident}");
    }
}

#[test]
fn other_wins_count_and_stay_won() {
    for (link, name, step) in [
        // The second leader deposes the first.
        (
            "raft:votes-twice/timeout-0 timeout-1 rv-0-2 v-2-0 rv-1-2 v-2-1 ae-0-1",
            "ElectionSafety",
            6,
        ),
        // The first vote is no longer in flight when the second is cast.
        ("raft:votes-twice/timeout-0 timeout-1 rv-0-2 v-2-0 rv-1-2 v-2-1", "OneVoteInATerm", 5),
        // The two never lead at the same time.
        ("raft:half-is-a-majority/timeout-0 restart-0 timeout-1", "ElectionSafety", 3),
        // The only server that knows of the commit forgets it.
        (
            "raft:no-log-check/timeout-0 rv-0-1 v-1-0 propose-0 ae-0-1 ack-1-0 restart-0 rv-0-2 \
             timeout-2 rv-2-1 v-1-2",
            "LeaderCompleteness",
            11,
        ),
        (
            "hash-ring:removes-by-prefix/add-AB add-C add-A",
            "the ring is a function of its members",
            3,
        ),
    ] {
        assert_eq!(invariant(&play(link), name)["broken_at"], step, "{link}");
    }
}

#[test]
fn a_near_miss_says_what_is_missing() {
    let two_logs = "raft/timeout-0 quiet isolate-0 propose-0 timeout-1 quiet propose-1";
    for (link, name, missing) in [
        (
            "raft:votes-twice/timeout-1 rv-1-2 v-2-1 rv-1-0 timeout-0 rv-0-2 v-2-0",
            "ElectionSafety",
            "Servers 0 and 1 both lead, but in different terms",
        ),
        (two_logs, "LeaderCompleteness", "no earlier term has committed it"),
        (two_logs, "LogMatching", "they share no later entry"),
        ("paxos/propose-0 quiet propose-1 quiet", "agreement", "both chose the same value"),
    ] {
        let end = play(link);
        let Value::String(said) = &invariant(&end, name)["near_miss"] else { panic!("{link}") };
        assert!(said.contains(missing) && !broken(&end).contains(&name), "{link}: {said}");
    }
}

#[test]
fn a_shortcut_is_a_sequence_of_ordinary_steps() {
    for (shortcuts, steps) in [
        ("isolate-2 timeout-0 quiet", "isolate-2 timeout-0 rv-0-1 v-1-0 ae-0-1 ack-1-0"),
        ("isolate-2 timeout-0 isolate-2", "isolate-2 timeout-0"),
        (
            "timeout-0 timeout-0 rv-0-1 drop-outdated",
            "timeout-0 timeout-0 rv-0-1 drop-requestvote-0-1",
        ),
    ] {
        assert_eq!(play(&format!("raft/{shortcuts}")), play(&format!("raft/{steps}")));
    }
}

#[test]
fn a_step_includes_the_drops_of_an_isolation() {
    let end = play("raft/timeout-0 isolate-0 reconnect-0 timeout-0");
    let steps = list(&end, "steps");
    assert_eq!(steps[1]["says"], "the network isolates server 0. The isolation drops 2 messages");
    assert_eq!(list(&steps[1], "actions").len(), 2, "the model loses both messages");
    assert_eq!(steps[2]["says"], "the network reconnects server 0");
    assert_eq!((steps.len(), list(&end["scene"], "messages").len()), (4, 2));
}

#[test]
fn each_prefix_of_the_steps_replays_a_state_of_the_run() {
    let mut random = fastrand::Rng::with_seed(1);
    let mut reconnections = 0;
    for start in ["raft/", "paxos/", "raft:votes-twice/"].repeat(2) {
        let (mut link, mut views) = (start.to_owned(), Vec::new());
        for _ in 0..30 {
            views.push(play_randomly(&mut link, 1, &mut random));
            if random.u8(..5) == 0 {
                link += ",quiet";
            }
        }

        let end = play(&link);
        let names: Vec<_> = list(&end, "steps").iter().flat_map(|it| it["name"].as_str()).collect();
        reconnections += link.matches("reconnect-").count();
        for earlier in views {
            let prefix = names[..list(&earlier, "steps").len()].join(",");
            assert_eq!(play(&format!("{start}{prefix}")), earlier, "{link}");
        }
    }
    assert!(reconnections >= 5, "the runs have only {reconnections} reconnections");
}

#[test]
fn paxos_says_when_a_majority_has_voted() {
    let link = "paxos/propose-0 deliver-prepare-0-0 deliver-prepare-0-1 deliver-promise-0-0 \
                deliver-promise-1-0 deliver-accept-0-0";
    let is_marked = |view: &Value| view["scene"]["nodes"][0]["cells"][0]["firm"] == true;
    assert!(!is_marked(&play(link)));
    let end = play(&format!("{link} deliver-accept-0-1 deliver-accept-0-2"));
    let says = |step: &Value| step["says"].to_string().contains("so A is chosen");
    let saying: Vec<_> = (1..).zip(list(&end, "steps")).filter(|(_, step)| says(step)).collect();
    assert!(is_marked(&end) && matches!(saying[..], [(7, _)]), "{saying:?}");
}

#[test]
fn the_counter_says_when_it_refuses_a_call() {
    for (link, is_refused) in [
        ("counter/add2-0 add2-1 apply-1 apply-0", true),
        ("counter/subtract1-0 apply-0", true),
        ("counter/add1-0 add2-1 apply-1 apply-0", false),
        ("counter:check-then-add/add2-0 add2-1 apply-1 apply-0", false),
    ] {
        let end = play(link);
        let thread = &end["scene"]["threads"][0];
        let position = &thread["positions"][thread["at"].as_u64().unwrap() as usize];
        for text in [position, &list(&end, "steps").last().unwrap()["says"]] {
            assert_eq!(text.to_string().contains("refused"), is_refused, "{link}: {text}");
        }
    }
}

/// Returns the link and the view after some suggested moves.
fn follow_suggestions(start: &str, moves: usize) -> (String, Value) {
    let mut link = start.to_owned();
    for _ in 0..moves {
        let Some(name) = view(&link)["suggestion"].as_str().map(str::to_owned) else { break };
        link += &format!("{name},");
    }
    let end = view(&link);
    assert_eq!(end["error"], Value::Null, "{link}");
    assert_correct(&link, &end);
    (link, end)
}

#[test]
fn the_suggested_moves_make_progress() {
    assert_eq!(follow_suggestions("raft/", 4).1["scene"]["nodes"][0]["role"], "leader");
    let (link, raft) = follow_suggestions("raft/", 100);
    for node in list(&raft["scene"], "nodes") {
        assert_eq!(list(node, "cells").iter().filter(|it| it["firm"] == true).count(), 6, "{link}");
    }
    let (link, paxos) = follow_suggestions("paxos/", 100);
    assert!(list(&paxos["scene"], "nodes").iter().all(|node| node["role"] == "decided"), "{link}");
    let (link, _) = follow_suggestions("mutex/", 20);
    assert!(link.contains("sleep-") && link.contains("wake-"), "{link}");
    let (link, pool) = follow_suggestions("thread-pool/", 100);
    assert!(list(&pool, "moves").is_empty(), "{link}");
    assert!(pool["end"].to_string().contains("no thread can step"), "{link}");
}

#[test]
fn the_suggested_moves_go_on_without_an_isolated_node() {
    for start in ["raft/isolate-0,", "raft/timeout-0,quiet,isolate-0,", "paxos/isolate-0,"] {
        let (link, end) = follow_suggestions(start, 100);
        assert_eq!(end["suggestion"], Value::Null, "{link}");
        let has_decided = |node| list(node, "cells").iter().any(|cell| cell["firm"] == true);
        let decided: Vec<_> = list(&end["scene"], "nodes").iter().map(has_decided).collect();
        assert_eq!(decided, [false, true, true], "{link}");
    }
    assert_eq!(play("raft/isolate-0 isolate-1")["suggestion"], Value::Null);
}

#[test]
fn the_last_step_of_the_longest_run_says_so() {
    let after = |steps| play(&format!("raft/{}", "restart-0,".repeat(steps)));
    assert_eq!(after(499)["end"], Value::Null);
    let end = after(500);
    assert!(end["end"].to_string().contains("ends after 500 steps"));
    assert!(list(&end, "moves").is_empty() && end["suggestion"].is_null());
}

/// Appends random moves to a link, and returns the last view. Each move and step must have a text.
fn play_randomly(link: &mut String, moves: usize, random: &mut fastrand::Rng) -> Value {
    let mut now = play(link);
    for _ in 0..moves {
        let Some(chosen) = random.choice(list(&now, "moves")) else { break };
        *link += &format!(",{}", chosen["name"].as_str().expect("a move has a name"));
        now = play(link);

        let said = list(&now, "moves").iter().chain(list(&now, "steps").last());
        let near_misses = list(&now, "invariants").iter().map(|it| &it["near_miss"]);
        let texts = said.flat_map(|it| [&it["says"], &it["difference"]]).chain(near_misses);
        for text in texts.filter_map(Value::as_str) {
            let padded = format!(" {text} ");
            let has_gap = ["  ", " ,", " ."].iter().any(|gap| padded.contains(gap));
            assert!(!has_gap, "{link}: “{text}” has an empty part");
        }
    }
    now
}

#[test]
fn the_correct_code_is_never_blamed() {
    let mut random = fastrand::Rng::with_seed(1);
    for algorithm in ALGORITHMS.repeat(3) {
        let mut link = format!("{algorithm}/");
        let moves = if algorithm == "hash-ring" { 10 } else { 40 };
        let end = play_randomly(&mut link, moves, &mut random);
        assert_correct(&link, &end);
    }
}

/// Returns whether a blamed step has the reason of a seeded bug. A seeded edit names its rule.
fn has_reason(bug: &str, step: &Value) -> bool {
    let reasons: &[&str] = match bug {
        "skipped-mark" => &["word = CONTENDED", "the word is not the one that the thread expects"],
        "late-sleeper" => &["the word is not the one that the thread expects"],
        "forgotten-sleepers" => &["word = CONTENDED"],
        "check-then-add" => &["count = "],
        "taken-twice" => &["an empty queue", "queue = task"],
        "closed-before-empty" => &["only if the queue is closed and empty"],
        _ => {
            let mut edits = [RAFT, PAXOS, RING].into_iter().flat_map(|file| file.edits);
            return edits.any(|edit| edit.slug == bug && step["rule"] == edit.rule);
        }
    };
    reasons.iter().any(|reason| step["difference"].to_string().contains(reason))
}

/// Random moves alone seldom reach a deep bug, so the runs branch off each step of the solution.
#[test]
fn a_puzzle_blames_only_a_step_of_its_bug() {
    let mut random = fastrand::Rng::with_seed(1);
    for (algorithm, puzzles) in puzzles() {
        let (runs, moves) = match algorithm.as_str() {
            "hash-ring" => (1, 6),
            "raft" | "paxos" => (1, 12),
            _ => (10, 30),
        };
        for Puzzle { bug, start, solution, .. } in puzzles {
            let solution: Vec<_> = solution.split_whitespace().collect();
            let mut blames = 0;
            for length in (0..=solution.len()).flat_map(|length| vec![length; runs]) {
                let mut link =
                    format!("{algorithm}:{bug}/{start} {}", solution[..length].join(" "));
                let end = play_randomly(&mut link, moves, &mut random);
                let steps = list(&end, "steps");
                let Some(blamed) = steps.iter().position(|it| it["difference"].is_string()) else {
                    assert_correct(&link, &end);
                    continue;
                };
                assert!(has_reason(&bug, &steps[blamed]), "{link}: {}", steps[blamed]);
                blames += 1;

                // The same code without the bug makes all earlier steps, and is not blamed here.
                let names: Vec<_> = steps.iter().filter_map(|it| it["name"].as_str()).collect();
                let correct = view(&format!("{algorithm}/{}", names[..=blamed].join(",")));
                assert_eq!(list(&correct, "steps")[..blamed], steps[..blamed], "{link}");
                assert_correct(&link, &correct);
            }
            assert!(blames > 0, "no run reaches {bug}");
        }
    }
}

#[test]
fn a_woken_thread_may_sleep_again() {
    let link = "mutex:late-sleeper/lock-0 lock-1 swap-1 sleep-1 unlock-0 wake-0-1 lock-0 swap-1 \
                sleep-1";
    assert_correct(link, &play(link));
}

#[test]
fn the_winning_links_of_06bfe1f9_still_win() {
    let puzzles: Vec<_> = puzzles().into_values().flatten().collect();
    for link in include_str!("links-06bfe1f9.txt").lines() {
        let end = play(link);
        let puzzle = puzzles.iter().find(|puzzle| end["bug"] == puzzle.bug).expect("it exists");
        assert!(broken(&end).contains(&&*puzzle.invariant), "{link}");
    }
}

/// Returns each node's term or promise with its cells, the isolated nodes, and the messages.
fn summary(scene: &Value) -> String {
    let texts = |list: &[Value], key| -> Vec<_> {
        list.iter().filter_map(|it| it[key].as_str()).map(str::to_owned).collect()
    };
    let node = |node: &Value| json!([node["epoch"], texts(list(node, "cells"), "text").concat()]);
    let nodes: Value = list(scene, "nodes").iter().map(node).collect();
    json!([nodes, scene["isolated"], texts(list(scene, "messages"), "name")]).to_string()
}

/// Each line has a link, and the [`summary`] of the state that eed5d30a showed for it.
#[test]
fn the_links_of_eed5d30a_open_the_same_state() {
    for line in include_str!("links-eed5d30a.txt").lines() {
        let (link, state) = line.split_once(' ').expect(line);
        assert_eq!(summary(&play(link)["scene"]), state, "{link}");
    }
    let longest = play(&format!("raft/{}isolate-0,isolate-2", "restart-0,".repeat(500)));
    assert_eq!(longest["scene"]["isolated"], json!([0, 2]));
    assert!(longest["end"].to_string().contains("ends after 500 steps"));
}

#[test]
fn a_damaged_link_plays_as_far_as_it_can() {
    for (link, algorithm, steps, fault) in [
        ("zab/timeout-0", "raft", 0, "there is no algorithm “zab”"),
        ("zab:gone", "raft", 0, "there is no algorithm “zab”"),
        ("paxos:gone/propose-0", "paxos", 0, "there is no puzzle “gone”"),
        ("raft/timeout-0,deliver-vote-1-0,timeout-1", "raft", 1, "2 cannot be “deliver-vote-1-0”"),
        ("raft/timeout-0,isolate-3", "raft", 1, "step 2 cannot be “isolate-3”"),
        ("raft/timeout-0,reconnect-0", "raft", 1, "step 2 cannot be “reconnect-0”"),
        ("mutex/lock-0,lock-7", "mutex", 1, "step 2 cannot be “lock-7”"),
        (
            &format!("hash-ring/{}", "é".repeat(999)),
            "hash-ring",
            0,
            &format!("“{}”", "é".repeat(60)),
        ),
        (&format!("raft/{}", "restart-0,".repeat(501)), "raft", 500, "ends after 500 steps"),
    ] {
        let view = view(link);
        assert_eq!(
            (view["algorithm"].as_str(), list(&view, "steps").len()),
            (Some(algorithm), steps)
        );
        assert!(view["error"].as_str().unwrap().contains(fault), "{link}: {}", view["error"]);
    }
}
