//! The part of a small model's `next_state` that takes a rule's steps.

use syn::spanned::Spanned;
use syn::visit::Visit;

use crate::Excerpt;

/// Returns `function` without the arms of its `match` that belong to other steps. An arm belongs to
/// the steps that its pattern names, and includes the comment above it. The code around the arms
/// and the wildcard arm stay, so that the excerpt shows what they match and what they yield.
pub(crate) fn only(steps: &[String], function: Excerpt) -> Result<Excerpt, String> {
    let Excerpt { name, file, text, .. } = &function;
    let mut outermost = OutermostMatch(None);
    let parsed = syn::parse_str(text).map_err(|why| format!("{file}: {why}"))?;
    outermost.visit_impl_item_fn(&parsed);
    let matched = outermost.0.ok_or_else(|| format!("`{name}` in {file} has no `match`"))?;
    let names = |arm: &syn::Arm, step: &String| {
        let pattern = arm.pat.span().source_text().unwrap_or_default();
        pattern.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| word == step)
    };
    let has_arm = |step: &&String| matched.arms.iter().any(|arm| names(arm, step));
    if let Some(step) = steps.iter().find(|step| !has_arm(step)) {
        return Err(format!("`{name}` in {file} has no arm for `{step}`"));
    }

    let lines: Vec<_> = text.lines().collect();
    let mut end = matched.brace_token.span.open().end().line;
    let mut shown = lines[..end].to_vec();
    for arm in &matched.arms {
        let start = std::mem::replace(&mut end, arm.span().end().line);
        if matches!(arm.pat, syn::Pat::Wild(_)) || steps.iter().any(|step| names(arm, step)) {
            shown.extend(lines[start..end].iter().skip_while(|line| line.is_empty()));
        } else if shown.last() != Some(&OTHER_ARMS) {
            shown.push(OTHER_ARMS);
        }
    }
    shown.extend(&lines[end..]);
    let name = format!("{name}: {}", steps.join(", "));
    Ok(Excerpt { name, text: shown.join("\n"), ..function })
}

const OTHER_ARMS: &str = "        // … other steps";

struct OutermostMatch<'a>(Option<&'a syn::ExprMatch>);

impl<'a> Visit<'a> for OutermostMatch<'a> {
    fn visit_expr_match(&mut self, found: &'a syn::ExprMatch) {
        self.0.get_or_insert(found);
    }
}

#[test]
fn a_step_keeps_its_arms_and_the_code_around_them() {
    let text = "fn f() {\nmatch a {\nGet => 0,\n// Why.\n(Put, _) => 1,\nPuts => 2,\n_ => 3,\n}\n}";
    let cut = |step: &str| only(&[step.into()], Excerpt::cut("f", "f.rs", text, &(1..=9)));
    let kept = text.replace("Get => 0,", OTHER_ARMS).replace("Puts => 2,", OTHER_ARMS);
    assert_eq!(cut("Put").map(|it| (it.name, it.text)), Ok(("f: Put".into(), kept)));
    assert_eq!(cut("Ge").err().as_deref(), Some("`f` in f.rs has no arm for `Ge`"));
}
