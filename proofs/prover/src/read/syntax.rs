//! The syntax tree.

use super::lexer::Token;

pub(super) struct Expression<'a> {
    /// The tokens of the whole expression; at least one.
    pub(super) tokens: &'a [Token<'a>],
    pub(super) form: Form<'a>,
    pub(super) operands: Vec<Expression<'a>>,
}

pub(super) enum Form<'a> {
    Bool(bool),
    /// A variable, a symbol or a definition. The operands are its arguments.
    Name {
        name: &'a Token<'a>,
        primed: bool,
    },
    New,
    Not,
    And,
    Or,
    Implies,
    Iff,
    Equal,
    Distinct,
    If,
    Let(Binder<'a>),
    Quantified {
        all: bool,
        binders: Vec<Binder<'a>>,
    },
}

pub(super) struct Binder<'a> {
    pub(super) name: &'a Token<'a>,
    pub(super) sort: Option<&'a Token<'a>>,
}

pub(super) struct SymbolDeclaration<'a> {
    pub(super) name: &'a Token<'a>,
    pub(super) arguments: Vec<&'a Token<'a>>,
    /// `None` for a relation.
    pub(super) sort: Option<&'a Token<'a>>,
    pub(super) mutable: bool,
    pub(super) derived: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Axiom,
    Derived,
    Init,
    Invariant,
    Safety,
    Theorem,
    Definition,
    Transition,
}

/// A declaration that holds a formula.
pub(super) struct Declaration<'a> {
    pub(super) role: Role,
    pub(super) keyword: &'a Token<'a>,
    pub(super) name: Option<&'a Token<'a>>,
    /// The number of states that the formula may read: 0, 1 or 2.
    pub(super) states: u8,
    pub(super) parameters: Vec<Binder<'a>>,
    pub(super) modifies: Vec<&'a Token<'a>>,
    pub(super) body: Expression<'a>,
}

#[derive(Default)]
pub(super) struct File<'a> {
    pub(super) sorts: Vec<&'a Token<'a>>,
    pub(super) symbols: Vec<SymbolDeclaration<'a>>,
    pub(super) declarations: Vec<Declaration<'a>>,
    /// The lines at which traces begin.
    pub(super) traces: Vec<usize>,
}
