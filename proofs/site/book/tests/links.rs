//! No link of the site is dead, and no page or style names a resource on a network.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use libtest_mimic::Failed;
use walkdir::WalkDir;

/// Returns each address that a page or a style names, and whether it is a link for the reader.
fn addresses(text: &str, is_style: bool) -> Vec<(&str, bool)> {
    if is_style {
        let urls = text.split("url(").skip(1).filter_map(|rest| rest.split(')').next());
        return urls.map(|url| (url.trim_matches(['"', '\'']), false)).collect();
    }
    let tags = text.split('<').filter_map(|rest| rest.split('>').next());
    let of_tag = |tag| {
        let tag: &str = tag;
        let values = [" href=\"", " src=\"", " data-src=\""].map(|key| tag.split_once(key));
        let values = values.into_iter().flatten().filter_map(|(_, rest)| rest.split('"').next());
        values.map(move |address| (address, tag.starts_with("a ")))
    };
    tags.flat_map(of_tag).collect()
}

pub(crate) fn lead_to_files_of_the_site() -> Result<(), Failed> {
    let site = crate::built("html").canonicalize()?;
    let mut texts = BTreeMap::new();
    for entry in WalkDir::new(&site) {
        let path = entry?.into_path();
        if path.extension().is_some_and(|ending| ending == "html" || ending == "css") {
            texts.insert(path.clone(), fs::read_to_string(path)?);
        }
    }
    let (mut checked, mut dead) = (0, Vec::new());
    for (page, text) in &texts {
        for (address, is_link) in addresses(text, page.extension().is_some_and(|it| it == "css")) {
            if address.starts_with("data:") || is_link && address.contains("://") {
                continue;
            }
            let (file, anchor) = address.split_once('#').unwrap_or((address, ""));
            let path = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            let path = path.canonicalize().ok().filter(|path| path.starts_with(&site));
            let has_anchor = |path: &PathBuf| {
                // The anchor of a puzzle is `algorithm:bug/moves`.
                let id = match anchor.contains(':') {
                    true => format!("\"link\":\"{anchor}\""),
                    false => format!(" id=\"{anchor}\""),
                };
                anchor.is_empty() || texts.get(path).is_some_and(|text| text.contains(&id))
            };
            checked += 1;
            // Many servers hide a file or folder whose name begins with a dot.
            let is_hidden = file.split('/').any(|part| part.starts_with('.') && part != "..");
            if is_hidden || !path.is_some_and(|path| path.is_file() && has_anchor(&path)) {
                dead.push(format!("{}: {address}", page.display()));
            }
        }
    }
    // Only rustdoc's links, which name modules, lead to these pages.
    for page in ["proofs/checker/guide/identity.html", "proofs/history/src/formats.html"] {
        assert!(texts.contains_key(&site.join(page)), "the site lacks {page}");
    }
    assert!(checked > 3_000, "the test finds only {checked} addresses");
    if dead.is_empty() { Ok(()) } else { Err(dead.join("\n").into()) }
}
