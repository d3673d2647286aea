//! The file that lists the addresses of the processes.

use std::collections::BTreeMap;
use std::path::Path;

use super::Hosts;
use crate::report::{escaped, numbered_lines, read_text, shortened};

impl Hosts {
    /// Reads a hosts file, which has one `HOST:PORT` on each line for the processes of a
    /// distributed search. `#` begins a comment.
    ///
    /// # Errors
    /// If the file is unreadable, empty or malformed. The one-line message names the file.
    pub fn read(path: &Path) -> Result<Vec<String>, String> {
        let read = read_text(path).and_then(|text| addresses(&text));
        read.map_err(|why| shortened(&escaped(&format!("{}: {why}", path.display()))))
    }
}

fn addresses(text: &str) -> Result<Vec<String>, String> {
    let (mut addresses, mut lines) = (Vec::new(), BTreeMap::new());
    for (number, line) in numbered_lines(text) {
        let mut words = line.split('#').next().unwrap_or_default().split_whitespace();
        let Some(address) = words.next() else { continue };
        if !is_address(address) {
            return Err(format!("line {number}: `{address}` is not an address: write HOST:PORT"));
        }
        if let Some(word) = words.next() {
            return Err(format!(
                "line {number}: `{word}` follows the address: write one HOST:PORT on each line"
            ));
        }
        if let Some(first) = lines.insert(address, number) {
            return Err(format!(
                "line {number}: {address} is also on line {first}: give each process its own port"
            ));
        }
        addresses.push(address.to_owned());
    }
    if addresses.is_empty() {
        return Err("the file has no address: write HOST:PORT for each process".to_owned());
    }
    Ok(addresses)
}

fn is_address(word: &str) -> bool {
    word.rsplit_once(':').is_some_and(|(host, port)| {
        let is_of_host = |c: char| c.is_alphanumeric() || ".-_:[]%".contains(c);
        !host.is_empty() && host.chars().all(is_of_host) && port.parse::<u16>().is_ok()
    })
}
