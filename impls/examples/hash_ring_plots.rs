//! The plots on the page of the hash ring: `cargo run --example hash_ring_plots` writes
//! them. A test compares the committed ones with the output of this program.
//!
//! Everything is computed from the rings themselves: the keys that move from the empty ring to a
//! ring are those that its nodes own.

use std::fmt::Write;
use std::path::PathBuf;
use std::{fs, io};

use bisim::hash_ring::{HashRing, Moved, WyHash};

/// Fills of nodes, in their order (Okabe and Ito's palette, which the colour-blind can tell apart).
const FILLS: [&str; 6] = ["#e69f00", "#56b4e9", "#009e73", "#f0e442", "#cc79a7", "#d55e00"];
/// The fill of bars.
const BARS: &str = "#0072b2";
/// The width of a plot, in pixels.
const WIDTH: f64 = 860.0;

/// Makes the text of a plot.
type Draw = fn() -> String;

/// The plots, by the names of their files.
const PLOTS: [(&str, Draw); 2] = [("balance.svg", balance), ("moved.svg", moved)];

fn main() -> io::Result<()> {
    for (file, draw) in PLOTS {
        fs::write(path(file), draw())?;
    }
    Ok(())
}

fn path(file: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("src/hash_ring").join(file)
}

/// A ring of these nodes.
fn ring(names: impl IntoIterator<Item = String>, virtual_nodes: u32) -> HashRing<String> {
    let mut ring = HashRing::with(WyHash::default(), virtual_nodes);
    for name in names {
        ring.insert(name, 1).expect("the ring is small");
    }
    ring
}

/// A picture of this height, with a title for screen readers.
fn picture(height: f64, title: &str, body: &str) -> String {
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" role=\"img\" \
         font-family=\"sans-serif\" font-size=\"12\" fill=\"#222\">\n\
         <title>{title}</title>\n\
         <rect width=\"{WIDTH}\" height=\"{height}\" fill=\"#fff\"/>\n{body}</svg>\n"
    )
}

fn text(body: &mut String, x: f64, y: f64, anchor: &str, words: &str) {
    let tag = format!("<text x=\"{x:.1}\" y=\"{y:.1}\" text-anchor=\"{anchor}\">{words}</text>");
    writeln!(body, "{tag}").expect("a string takes any text");
}

fn rect(body: &mut String, (x, y): (f64, f64), (width, height): (f64, f64), fill: &str) {
    let place = format!("x=\"{x:.1}\" y=\"{y:.1}\" width=\"{width:.1}\" height=\"{height:.1}\"");
    writeln!(body, "<rect {place} fill=\"{fill}\"/>").expect("a string takes any text");
}

/// The nodes' shares of the circle as multiples of the mean, the largest first.
fn shares(ring: &HashRing<String>) -> Vec<f64> {
    let empty = HashRing::default();
    let owned = empty.diff(ring);
    let nodes = ring.members().len();
    let share = |name: &String| {
        let arcs = owned.iter().filter(|arc| arc.to == Some(name));
        arcs.map(Moved::share).sum::<f64>() * nodes as f64
    };
    let mut shares: Vec<_> = ring.members().iter().map(|member| share(&member.name)).collect();
    shares.sort_by(|one, other| other.total_cmp(one));
    shares
}

/// The shares of 50 nodes, by the number of virtual nodes.
fn balance() -> String {
    const NODES: u32 = 50;
    const PANEL: f64 = 200.0;
    /// The heights of a share of 0, and of one mean.
    const FLOOR: f64 = 250.0;
    const MEAN: f64 = 45.0;
    let mut body = String::new();
    for (panel, virtual_nodes) in [1, 10, 100, 1000].into_iter().enumerate() {
        let left = 50.0 + panel as f64 * (PANEL + 4.0);
        let shares = shares(&ring((0..NODES).map(|node| format!("node {node}")), virtual_nodes));
        let spread = 2.0 / f64::from(virtual_nodes).sqrt();
        let (low, high) = ((1.0 - spread).max(0.0), 1.0 + spread);
        let band = (PANEL - 10.0, (high - low) * MEAN);
        rect(&mut body, (left, FLOOR - high * MEAN), band, "#e8e8e8");
        let width = (PANEL - 10.0) / f64::from(NODES);
        for (node, share) in shares.iter().enumerate() {
            let corner = (left + node as f64 * width, FLOOR - share * MEAN);
            rect(&mut body, corner, (width - 1.0, share * MEAN), BARS);
        }
        rect(&mut body, (left, FLOOR - MEAN), (PANEL - 10.0, 1.0), "#222");
        let plural = if virtual_nodes == 1 { "" } else { "s" };
        let middle = left + PANEL / 2.0 - 5.0;
        let label = format!("{virtual_nodes} virtual node{plural}");
        text(&mut body, middle, FLOOR + 18.0, "middle", &label);
        let [most, least] = [shares.first(), shares.last()].map(|share| share.expect("nodes"));
        let label = format!("{least:.2} to {most:.2}");
        text(&mut body, middle, FLOOR + 36.0, "middle", &label);
    }
    for mean in 0..=4 {
        let label = if mean == 1 { "mean".to_owned() } else { format!("{mean} ×") };
        text(&mut body, 44.0, FLOOR - f64::from(mean) * MEAN + 4.0, "end", &label);
    }
    let caption = "Share of the circle of each of 50 nodes, the largest first; grey: two standard \
                   deviations around the mean";
    text(&mut body, 50.0, 18.0, "start", caption);
    picture(300.0, caption, &body)
}

/// Which ranges move when a node comes, and when one goes.
fn moved() -> String {
    let names = |letters: &str| letters.chars().map(String::from).collect::<Vec<_>>();
    let [five, six, without] = ["abcde", "abcdef", "acdef"].map(|letters| ring(names(letters), 10));
    let empty = ring([], 10);
    let rows = [
        ("a to e", empty.diff(&five), false),
        ("f comes", five.diff(&six), true),
        ("a to f", empty.diff(&six), false),
        ("b goes", six.diff(&without), true),
        ("without b", empty.diff(&without), false),
    ];
    let mut body = String::new();
    for (row, (label, arcs, moves)) in rows.iter().enumerate() {
        let top = 34.0 + 44.0 * row as f64;
        text(&mut body, 74.0, top + 19.0, "end", label);
        if *moves {
            let share = 100.0 * arcs.iter().map(Moved::share).sum::<f64>();
            let label = format!("{share:.1} % moves");
            text(&mut body, WIDTH - 104.0, top + 19.0, "start", &label);
        }
        strip(&mut body, top, arcs);
    }
    let fair = 100.0 / 6.0;
    let caption = format!(
        "Keys move only to f when it joins, and from b when it leaves. Each node has 10 points; \
         an even share is {fair:.1} %"
    );
    text(&mut body, 82.0, 18.0, "start", &caption);
    picture(262.0, &caption, &body)
}

/// The circle as a strip, with these arcs in the colours of their owners after the change.
fn strip(body: &mut String, top: f64, arcs: &[Moved<'_, String>]) {
    const LEFT: f64 = 82.0;
    const LENGTH: f64 = WIDTH - LEFT - 112.0;
    rect(body, (LEFT, top), (LENGTH, 28.0), "#eee");
    for arc in arcs {
        let name = arc.to.expect("the ring has nodes");
        let node = name.bytes().next().expect("a name is a letter") - b'a';
        let x = LEFT + *arc.places.start() as f64 / (u64::MAX as f64) * LENGTH;
        let width = arc.share() * LENGTH;
        rect(body, (x, top), (width, 28.0), FILLS[usize::from(node)]);
        if width > 9.0 {
            text(body, x + width / 2.0, top + 18.0, "middle", name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{PLOTS, path, shares};

    #[test]
    fn committed_plots_are_those_that_are_made() {
        for (file, draw) in PLOTS {
            let committed = std::fs::read_to_string(path(file)).unwrap();
            assert!(
                committed == draw(),
                "{file} is old: `cargo run --example hash_ring_plots` writes it"
            );
        }
    }

    #[test]
    fn shares_add_up_to_the_circle() {
        let shares = shares(&super::ring(["a", "b", "c"].map(String::from), 10));
        assert!((shares.iter().sum::<f64>() / 3.0 - 1.0).abs() < 1e-9);
        assert!(shares.is_sorted_by(|one, other| one >= other) && shares[0] > shares[2]);
    }
}
