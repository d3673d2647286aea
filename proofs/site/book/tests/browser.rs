//! The site in headless Chromium. `reader.html` acts as a reader does, and `player.html` does so
//! in the playground.

use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::{fs, thread};

use bisim_test_support::output;
use libtest_mimic::Failed;

/// The name and the text of each page that acts as a reader.
pub(crate) const READERS: [(&str, &str); 2] =
    [("browser", include_str!("reader.html")), ("playground", include_str!("player.html"))];

/// The path of the hosted site on its server.
const PREFIX: &str = "/any/path";

/// Answers one request as a static server does. The reader is at `/`.
fn serve(mut stream: &TcpStream, reader: &str) -> io::Result<()> {
    let lines = BufReader::new(stream).lines().map_while(Result::ok);
    let head: String = lines.take_while(|line| !line.is_empty()).collect();
    let path = head.split([' ', '?']).nth(1).unwrap_or_default();
    let file = path.strip_prefix(PREFIX).filter(|file| !file.contains("/."));
    let file =
        file.and_then(|file| fs::read(format!("{}{file}", crate::built("html").display())).ok());
    let body = file.or_else(|| (path == "/").then(|| reader.into()));
    let kind = match path.rsplit('.').next() {
        Some("css") => "text/css",
        Some("js") => "text/javascript",
        Some("svg") => "image/svg+xml",
        _ => "text/html",
    };
    let status = if body.is_some() { "200 OK" } else { "404 Not Found" };
    write!(stream, "HTTP/1.0 {status}\r\nContent-Type: {kind}\r\n\r\n")?;
    stream.write_all(&body.unwrap_or_default())
}

/// Runs a reader on the site: from disk, or from a server in a browser that denies storage.
pub(crate) fn works(reader: &str, width: u32, is_hosted: bool) -> Result<(), Failed> {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("book-{width}"));
    // The browser must not remember the puzzles of an earlier test.
    _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder)?;
    let reader = reader.replace("WIDTH", &width.to_string());
    let address = if is_hosted {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let origin = format!("http://{}", listener.local_addr()?);
        let reader = reader.replace("SITE", &format!("{origin}{PREFIX}"));
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let reader = reader.clone();
                thread::spawn(move || serve(&stream, &reader));
            }
        });
        origin
    } else {
        let site = format!("file://{}", crate::built("html").display());
        fs::write(folder.join("reader.html"), reader.replace("SITE", &site))?;
        format!("file://{}/reader.html", folder.display())
    };
    let mut chromium = Command::new("chromium");
    chromium.args(["--headless", "--no-sandbox", "--disable-gpu", "--dump-dom", "--no-first-run"]);
    chromium.args(["--disable-background-networking", "--disable-component-update"]);
    // The reader looks into its frame. Virtual time stands still while a page loads or computes.
    chromium.args(["--allow-file-access-from-files", "--virtual-time-budget=120000"]);
    chromium.env("HOME", &folder).arg(format!("--user-data-dir={}/profile", folder.display()));
    let shown = output(chromium.args(is_hosted.then_some("--disable-local-storage")).arg(address));
    let shown = String::from_utf8_lossy(&shown.stdout);
    let last = shown.split("<output>").nth(1).and_then(|rest| rest.split("</output>").next());
    match last {
        Some("all done") => Ok(()),
        _ => Err(format!("the reader got no further than: {}", last.unwrap_or(&shown)).into()),
    }
}
