//! The source of `bisim` with every edit behind a switch.

use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::Path;

use bisim_book::NamedEdit;
use proc_macro2::TokenStream;
use syn::visit::Visit;

const SWITCH: &str = r#"
/// Returns whether the edit with this name is turned on.
#[allow(dead_code)]
fn is_edited(name: &str) -> bool {
    extern crate std;
    static CHOSEN: std::sync::OnceLock<std::string::String> = std::sync::OnceLock::new();
    CHOSEN.get_or_init(|| std::env::var("BISIM_EDIT").unwrap_or_default()) == name
}
"#;

/// Returns the new text of each file that changes, by its path from the root.
pub(crate) fn edited_files(root: &Path, edits: &[NamedEdit]) -> BTreeMap<String, String> {
    let read = |path: &str| fs::read_to_string(root.join(path)).expect("the file can be read");
    let mut by_file = BTreeMap::<_, Vec<_>>::new();
    for edit in edits {
        by_file.entry(&edit.edit.item.file).or_default().push(edit);
    }
    let edited = by_file.iter().map(|(&path, edits)| (path.clone(), edited(&read(path), edits)));
    let mut files: BTreeMap<_, _> = edited.collect();
    // Three crates compile the edited source, and each has a root of its own.
    for path in ["impls/src/lib.rs", "proofs/loom/lib.rs", "proofs/shuttle/lib.rs"] {
        let library = read(path).replacen("#![", "#![allow(warnings)] #![", 1);
        files.insert(path.to_owned(), library + SWITCH);
    }
    files
}

/// Starts each edited function with `if is_edited(NAME) { return EDITED_BODY; }`. The insertion
/// has no line break, so the lines keep their numbers.
fn edited(text: &str, edits: &[&NamedEdit]) -> String {
    let mut functions = Functions(Vec::new());
    functions.visit_file(&syn::parse_file(text).expect("the file is Rust"));
    // The new text for each range of bytes.
    let mut changes = BTreeMap::<_, String>::new();
    for NamedEdit { name, edit, .. } in edits {
        let at = text.find(&edit.from).expect("the edit has been resolved");
        let function = functions.0.iter().find(|function| function.body.contains(&at));
        let Function { body, constness } =
            function.unwrap_or_else(|| panic!("{name}: the edit is not in a function's body"));
        let tokens = text[body.clone()].replace(&edit.from, &edit.to).parse::<TokenStream>();
        let tokens = tokens.unwrap_or_else(|why| panic!("{name}: the edit is not Rust: {why}"));
        let start = changes.entry((body.start + 1, body.start + 1)).or_default();
        *start += &format!(" if crate::is_edited({name:?}) {{ return {tokens}; }}");
        // A `const fn` cannot read the switch.
        changes.extend(constness.as_ref().map(|word| ((word.start, word.end), String::new())));
    }
    let mut text = text.to_owned();
    changes.iter().rev().for_each(|(&(start, end), new)| text.replace_range(start..end, new));
    text
}

/// The bytes of a function's body with its braces, and those of its keyword `const`.
struct Function {
    body: Range<usize>,
    constness: Option<Range<usize>>,
}

/// The functions of a file that are not inside another function.
struct Functions(Vec<Function>);

impl Functions {
    fn add(&mut self, signature: &syn::Signature, body: &syn::Block) {
        let constness = signature.constness.as_ref().map(|word| word.span.byte_range());
        self.0.push(Function { body: body.brace_token.span.join().byte_range(), constness });
    }
}

impl Visit<'_> for Functions {
    fn visit_item_fn(&mut self, function: &syn::ItemFn) {
        self.add(&function.sig, &function.block);
    }

    fn visit_impl_item_fn(&mut self, function: &syn::ImplItemFn) {
        self.add(&function.sig, &function.block);
    }

    fn visit_trait_item_fn(&mut self, function: &syn::TraitItemFn) {
        function.default.iter().for_each(|body| self.add(&function.sig, body));
    }
}
