//! The items of a Rust file, each with its lines.

use std::ops::RangeInclusive;

use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::visit::{self, Visit};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A function, type or constant that is compiled without `cfg(test)`.
    Shipped,
    /// A function with the attribute `test`.
    Test,
    /// A call, named by its first string, as `StateProperty::always("ownership", ..)`.
    Property,
}

#[derive(Debug)]
pub(crate) struct Item {
    pub(crate) kind: Kind,
    /// The type or trait of a method, or `self` for any other item.
    pub(crate) owner: String,
    pub(crate) name: String,
    /// Its lines with its doc comment, counted from 1.
    pub(crate) lines: RangeInclusive<usize>,
}

/// Returns the items of a file. Those inside a function's body are not listed.
pub(crate) fn of(text: &str) -> Result<Vec<Item>, syn::Error> {
    let mut collector = Collector { items: Vec::new(), owner: FREE.to_owned(), is_shipped: true };
    collector.visit_file(&syn::parse_file(text)?);
    // A property cannot have a doc comment, so it takes the plain comment above it.
    let lines: Vec<_> = text.lines().collect();
    for item in collector.items.iter_mut().filter(|item| item.kind == Kind::Property) {
        let above = lines[..item.lines.start() - 1].iter().rev();
        let comment_lines = above.take_while(|line| line.trim_start().starts_with("//")).count();
        item.lines = item.lines.start() - comment_lines..=*item.lines.end();
    }
    Ok(collector.items)
}

const FREE: &str = "self";

struct Collector {
    items: Vec<Item>,
    owner: String,
    /// False inside a function, and inside a module for tests.
    is_shipped: bool,
}

impl Collector {
    fn add(&mut self, kind: Kind, name: String, whole: &impl Spanned) {
        if kind != Kind::Shipped || self.is_shipped {
            let span = whole.span();
            let lines = span.start().line..=span.end().line;
            self.items.push(Item { kind, owner: self.owner.clone(), name, lines });
        }
    }

    fn unshipped(&mut self, visit: impl FnOnce(&mut Self)) {
        let before = std::mem::replace(&mut self.is_shipped, false);
        visit(self);
        self.is_shipped = before;
    }

    fn owned_by(&mut self, owner: String, visit: impl FnOnce(&mut Self)) {
        let before = std::mem::replace(&mut self.owner, owner);
        visit(self);
        self.owner = before;
    }
}

fn is_for_tests(attributes: &[syn::Attribute]) -> bool {
    let mut lists = attributes.iter().filter_map(|attribute| attribute.meta.require_list().ok());
    lists.any(|list| list.path.is_ident("cfg") && list.tokens.to_string() == "test")
}

impl Visit<'_> for Collector {
    fn visit_item(&mut self, item: &syn::Item) {
        use syn::Item::{Const, Enum, Fn, Impl, Mod, Struct, Trait, Type};
        match item {
            Fn(function) => {
                let is_test = function.attrs.iter().any(|found| found.path().is_ident("test"));
                let kind = if is_test { Kind::Test } else { Kind::Shipped };
                self.add(kind, function.sig.ident.to_string(), item);
                self.unshipped(|this| this.visit_block(&function.block));
            }
            Mod(module) if is_for_tests(&module.attrs) => {
                self.unshipped(|this| this.visit_item_mod(module));
            }
            Impl(block) => {
                let name = match &*block.self_ty {
                    syn::Type::Path(of) => of.path.segments.last().map(|last| &last.ident),
                    _ => None,
                };
                let owner = name.map(ToString::to_string).unwrap_or_default();
                self.owned_by(owner, |this| this.visit_item_impl(block));
            }
            Trait(found) => {
                self.add(Kind::Shipped, found.ident.to_string(), item);
                self.owned_by(found.ident.to_string(), |this| this.visit_item_trait(found));
            }
            Const(syn::ItemConst { ident, .. })
            | Enum(syn::ItemEnum { ident, .. })
            | Struct(syn::ItemStruct { ident, .. })
            | Type(syn::ItemType { ident, .. }) => self.add(Kind::Shipped, ident.to_string(), item),
            _ => visit::visit_item(self, item),
        }
    }

    fn visit_impl_item_fn(&mut self, function: &syn::ImplItemFn) {
        self.add(Kind::Shipped, function.sig.ident.to_string(), function);
        self.unshipped(|this| this.visit_block(&function.block));
    }

    fn visit_trait_item_fn(&mut self, function: &syn::TraitItemFn) {
        self.add(Kind::Shipped, function.sig.ident.to_string(), function);
    }

    fn visit_expr_call(&mut self, call: &syn::ExprCall) {
        let name = call.args.iter().find_map(|argument| match argument {
            syn::Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(name), .. }) => Some(name.value()),
            _ => None,
        });
        if let Some(name) = name {
            self.add(Kind::Property, name, call);
        }
        visit::visit_expr_call(self, call);
    }

    /// Looks into macros that hold a list of expressions, as `vec!` does.
    fn visit_macro(&mut self, call: &syn::Macro) {
        let list = call.parse_body_with(Punctuated::<syn::Expr, syn::Token![,]>::parse_terminated);
        list.iter().flatten().for_each(|expression| self.visit_expr(expression));
    }
}

#[cfg(test)]
mod tests {
    use super::Kind::{Property, Shipped, Test};

    #[test]
    fn items_have_their_owners_kinds_and_lines() {
        let text = "struct Lock;\n\
                    impl<T> Spec for Lock<T> {\n\
                    /// Docs.\n\
                    fn open() {\n\
                    fn inner() {}\n\
                    // Why.\n\
                    vec![always(\"safe\",\n|_| true)] } }\n\
                    // fn comment() {}\n\
                    #[cfg(test)] mod tests { fn open() {} #[test] fn opens() {} }";
        let items = super::of(text).unwrap();
        let found = items.iter().map(|it| (it.kind, &*it.owner, &*it.name, it.lines.clone()));
        let expected = [
            (Shipped, "self", "Lock", 1..=1),
            (Shipped, "Lock", "open", 3..=8),
            (Property, "Lock", "safe", 6..=8),
            (Test, "self", "opens", 10..=10),
        ];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }
}
