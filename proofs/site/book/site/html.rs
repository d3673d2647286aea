//! Text in HTML.

/// Escapes text. Line ends are escaped too, since an empty line would end HTML inside Markdown.
pub(crate) fn escape(text: &str) -> String {
    let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    text.replace('"', "&quot;").replace('\n', "&#10;")
}

/// Returns the way from a file of the site to its root, with a slash at the end unless it is empty.
pub(crate) fn to_root(path: &str) -> String {
    "../".repeat(path.matches('/').count())
}
