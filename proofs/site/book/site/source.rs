//! The files and folders that pages link to, each as a page of the site.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use bisim_book::files;

use crate::Result;
use crate::html::{THEME, escape, to_root};

/// Returns the page of a file or folder, from the root of the site. No part of it begins with a
/// dot, because many servers hide such files.
pub(crate) fn page(path: &str) -> String {
    format!("source/{path}.html").replace("/.", "/dot-")
}

/// Returns the language in which highlight.js shows a file.
pub(crate) fn language(path: &str) -> &'static str {
    match path.rsplit('.').next() {
        Some("rs") => "rust",
        Some("toml") => "ini",
        // Specifications have Python's comments.
        Some("pyv") => "python",
        _ => "plaintext",
    }
}

/// Writes the page of each path, and of each file below a folder.
pub(crate) fn write(root: &Path, paths: &BTreeSet<String>, site: &Path) -> Result<()> {
    let below = paths.iter().flat_map(|path| files(root, path));
    for path in below.chain(paths.iter().cloned()).collect::<BTreeSet<_>>() {
        let up = to_root(&page(&path));
        let body = if root.join(&path).is_dir() {
            let item = |file: &String| {
                format!(r#"<li><a href="{up}{}">{}</a>"#, escape(&page(file)), escape(file))
            };
            format!("<ul>{}</ul>", files(root, &path).iter().map(item).collect::<String>())
        } else {
            listing(&up, &path, &String::from_utf8_lossy(&fs::read(root.join(&path))?))
        };
        let title = escape(&path);
        let head = r#"<!doctype html><html lang="en"><meta charset="utf-8">"#;
        let viewport = r#"<meta name="viewport" content="width=device-width">"#;
        let back = "if (history.length > 1) { history.back(); return false }";
        let home = format!(r#"<a href="{up}index.html""#);
        let heading = format!(r#"<nav>{home} onclick="{back}">← Back</a> · {home}>Bisim</a>"#);
        let head = format!("{head}{viewport}<title>{title}</title>{STYLE}{THEME}");
        let text = format!("{head}{heading} · {title}</nav>{body}");
        crate::write(&site.join(page(&path)), text)?;
    }
    Ok(())
}

const STYLE: &str = "<style>:root { color-scheme: light dark } \
    body { font-family: system-ui, sans-serif; overflow-wrap: anywhere; margin-top: 0 } \
    nav { position: sticky; top: 0; z-index: 1; padding: .6em 0; background: Canvas } \
    pre { position: relative; padding-left: 6ch; white-space: pre-wrap } \
    main { font-size: min(1em, 3vw) } \
    pre .hljs { padding: 0; background: none; overflow: visible; color: inherit } \
    pre .hljs span[class] { -webkit-text-fill-color: \
        light-dark(currentColor, color-mix(in oklab, currentColor 45%, white)) } \
    pre a { position: absolute; inset-inline: 0; z-index: -1; color: #777; scroll-margin: 8em } \
    pre a::before { content: attr(data-line) } pre a:target { background: #fc05 }</style>";

/// Returns a file's text. Each line begins with an anchor, which shows its number.
fn listing(up: &str, path: &str, text: &str) -> String {
    let line = |(n, line)| format!("<a id=\"L{n}\" data-line=\"{n:4}\"></a>{}\n", escape(line));
    let (lines, language) = ((1..).zip(text.lines()).map(line).collect::<String>(), language(path));
    format!(
        "<link rel=\"stylesheet\" href=\"{up}highlight.css\">\
         <main><pre><code class=\"language-{language}\">{lines}</code></pre></main>\
         <script src=\"{up}highlight.js\"></script><script>hljs.initHighlighting()</script>"
    )
}
