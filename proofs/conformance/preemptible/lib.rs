#![doc = include_str!("README.md")]
#![forbid(unsafe_code)]

use std::mem::{replace, take};

use proc_macro::TokenStream;
use quote::{ToTokens, quote};
use syn::parse::Nothing;
use syn::spanned::Spanned;
use syn::visit_mut::{self, VisitMut};
use syn::{
    Attribute, Block, Error, Expr, GenericArgument, ImplItem, Item, Stmt, TraitItem, Type,
    parse_macro_input, parse_quote_spanned,
};

/// Lets a check preempt the code of a function, an `impl`, a trait or an inline module, whichever
/// crate its types belong to. Write it as `#[cfg_attr(test, preemptible)]`.
///
/// The check may then run other tasks and threads:
///
/// - before each chain of method calls, each other `.await`, and each statement that is a macro;
/// - after a chain in the argument of a method;
/// - after an awaited `lock()`, `read()` or `write()`, while its guard is held.
///
/// Closures and the bodies of macros stay as they are, because they may run under a real lock. So
/// do constant expressions. Outside a check, the code does what it did without the attribute.
#[proc_macro_attribute]
pub fn preemptible(arguments: TokenStream, item: TokenStream) -> TokenStream {
    parse_macro_input!(arguments as Nothing);
    let mut item = parse_macro_input!(item as Item);
    let error = (!has_calls(&item)).then(|| {
        let why = "`preemptible` finds no calls here: put it on a function that is not `const`, \
                   or on an `impl`, a trait or an inline module";
        Error::new_spanned(&item, why).into_compile_error()
    });
    Points::default().visit_item_mut(&mut item);
    quote!(#error #item).into()
}

/// Returns whether `item` can have calls that run in a check.
fn has_calls(item: &Item) -> bool {
    match item {
        Item::Fn(function) => function.sig.constness.is_none(),
        Item::Mod(module) => module.content.is_some(),
        _ => matches!(item, Item::Impl(_) | Item::Trait(_)),
    }
}

/// The visitor that inserts the preemption points.
#[derive(Default)]
struct Points {
    /// Whether the current expression is a part of a method's argument.
    is_in_argument: bool,
}

impl Points {
    /// Inserts the points of `expr` as a link of a chain. Returns whether it has a method call or
    /// an `.await` at its end, before any fields and `?`.
    fn visit_chain(&mut self, expr: &mut Expr) -> bool {
        let (has_begun, takes_lock) = match expr {
            Expr::MethodCall(call) => {
                let was_in_argument = replace(&mut self.is_in_argument, true);
                call.args.iter_mut().for_each(|argument| self.visit_expr_mut(argument));
                self.is_in_argument = was_in_argument;
                (self.visit_chain(&mut call.receiver), false)
            }
            Expr::Await(awaited) => {
                let takes_lock = is_lock(&awaited.base);
                (self.visit_chain(&mut awaited.base), takes_lock)
            }
            Expr::Try(inner) => return self.visit_chain(&mut inner.expr),
            Expr::Field(field) => return self.visit_chain(&mut field.base),
            _ => {
                self.visit_expr_mut(expr);
                return false;
            }
        };
        if !has_begun {
            preempt_before(expr);
        }
        if takes_lock {
            preempt_after(expr);
        }
        true
    }
}

impl VisitMut for Points {
    fn visit_expr_mut(&mut self, expr: &mut Expr) {
        match expr {
            Expr::Closure(_) | Expr::Const(_) | Expr::Repeat(_) => {}
            Expr::MethodCall(_) | Expr::Await(_) => {
                self.visit_chain(expr);
                if self.is_in_argument {
                    preempt_after(expr);
                }
            }
            _ => visit_mut::visit_expr_mut(self, expr),
        }
    }

    // The point before a macro is a statement, because the result of `pin!` must stay in its `let`.
    fn visit_block_mut(&mut self, block: &mut Block) {
        for mut statement in take(&mut block.stmts) {
            Self::default().visit_stmt_mut(&mut statement);
            if is_macro(&statement) {
                block.stmts.push(Stmt::Expr(point(&statement), Some(Default::default())));
            }
            block.stmts.push(statement);
        }
    }

    // The remaining methods leave out the constant expressions.
    fn visit_item_mut(&mut self, item: &mut Item) {
        if has_calls(item) {
            visit_mut::visit_item_mut(self, item);
        }
    }

    fn visit_impl_item_mut(&mut self, item: &mut ImplItem) {
        if matches!(item, ImplItem::Fn(function) if function.sig.constness.is_none()) {
            visit_mut::visit_impl_item_mut(self, item);
        }
    }

    fn visit_trait_item_mut(&mut self, item: &mut TraitItem) {
        if matches!(item, TraitItem::Fn(_)) {
            visit_mut::visit_trait_item_mut(self, item);
        }
    }

    fn visit_type_mut(&mut self, _: &mut Type) {}

    fn visit_generic_argument_mut(&mut self, _: &mut GenericArgument) {}
}

/// Returns whether awaiting `future` takes an async lock, whose guard may be held at a point. Other
/// futures, such as that of tokio's `wait_for`, may return the guard of a real lock.
fn is_lock(future: &Expr) -> bool {
    let Expr::MethodCall(call) = future else { return false };
    ["lock", "read", "write"].iter().any(|name| call.method == name)
}

fn is_macro(statement: &Stmt) -> bool {
    match statement {
        Stmt::Local(local) => local.init.iter().any(|init| matches!(*init.expr, Expr::Macro(_))),
        _ => matches!(statement, Stmt::Macro(_) | Stmt::Expr(Expr::Macro(_), _)),
    }
}

/// Returns a preemption point, which a report shows with the line of `code`.
fn point(code: &impl ToTokens) -> Expr {
    parse_quote_spanned!(code.span()=> ::bisim_conformance::stand_ins::preemption::point())
}

fn preempt_before(call: &mut Expr) {
    let (attributes, point) = (take_attributes(call), point(call));
    *call = parse_quote_spanned! {call.span()=>
        #(#attributes)* ::bisim_conformance::stand_ins::preemption::Pair(#point, #call).second()
    };
}

fn preempt_after(call: &mut Expr) {
    let (attributes, point) = (take_attributes(call), point(call));
    *call = parse_quote_spanned! {call.span()=>
        #(#attributes)* ::bisim_conformance::stand_ins::preemption::Pair(#call, #point).first()
    };
}

/// Removes the attributes of `call`, such as a `cfg`, which must stay in front of its statement.
fn take_attributes(call: &mut Expr) -> Vec<Attribute> {
    match call {
        Expr::MethodCall(call) => take(&mut call.attrs),
        Expr::Await(awaited) => take(&mut awaited.attrs),
        _ => Vec::new(),
    }
}
