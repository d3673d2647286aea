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

/// Gives the theme that the reader has chosen to a page that mdBook has not made. The browser may
/// deny storage, and then its own colour scheme applies.
pub(crate) const THEME: &str = r#"<script>try {
  const follow = () => document.documentElement.style.colorScheme =
    { light: "light", rust: "light", coal: "dark", navy: "dark", ayu: "dark" }
      [localStorage.getItem("mdbook-theme")] ?? "";
  addEventListener("storage", follow);
  follow();
} catch {}</script>"#;
