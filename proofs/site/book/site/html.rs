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

/// Returns the id that mdBook gives to a heading.
pub(crate) fn anchor(heading: &str) -> String {
    let is_dropped = |c: char| !c.is_alphanumeric() && !"-_".contains(c);
    heading.to_lowercase().replace(' ', "-").replace(is_dropped, "")
}

/// Gives the reader's theme to a page that mdBook has not made. Without a stored theme, and in a
/// frame, the browser passes the colour scheme on by itself.
pub(crate) const THEME: &str = r#"<script>try {
  const theme = self === top && localStorage.getItem("mdbook-theme");
  if (theme) document.documentElement.style.colorScheme = /light|rust/.test(theme) ? "light" : "dark";
} catch {}</script>"#;
