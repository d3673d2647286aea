//! Resolves command-line arguments to targets and parameter values.

use std::path::Path;

use bisim_models::common::{Kind, Parameter, Params, Preset};
use bisim_models::scope::Scope;

use super::nearest::did_you_mean;
use crate::evidence::{Bug, Instance, MutatedModel, Target};
use crate::targets::targets;

/// How to resolve a name that belongs to both a family's folder and a target.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Folders {
    /// The name selects only the target, as in `bisim check`.
    WhereNoTarget,
    /// The name selects the whole family, as in `bisim bugs` and `bisim conform`.
    Always,
}

/// Returns the targets that `words` name. `all` selects every target, and so does an empty list.
///
/// # Errors
/// Returns a message that suggests valid names if a word is unknown.
pub(super) fn select(words: &[String], folders: Folders) -> Result<Vec<Target>, String> {
    let all = targets();
    let mut chosen = vec![words.is_empty(); all.len()];
    for word in words {
        let target = position(&all, word);
        let folder = |target: &Target| target.folder == word.replace('-', "_");
        let as_folder = all.iter().any(folder) && (folders == Folders::Always || target.is_none());
        for (chosen, target) in chosen.iter_mut().zip(&all) {
            *chosen |= word == "all" || (as_folder && folder(target));
        }
        match target {
            Some(index) => chosen[index] = true,
            None if word == "all" || as_folder => {}
            None => return Err(unknown_target_or_folder(word, &all, folders)),
        }
    }
    Ok(all
        .into_iter()
        .zip(chosen)
        .filter_map(|(target, chosen)| chosen.then_some(target))
        .collect())
}

/// Returns the targets that `words` name. If they name bugs, the targets keep only those bugs.
///
/// # Errors
/// Fails like [`select`], and also if `words` mixes targets and bugs.
pub(super) fn select_bugs(words: &[String]) -> Result<Vec<Target>, String> {
    let mut named = targets();
    for target in &mut named {
        target.bugs.retain(|bug| words.iter().any(|word| word == bug.slug));
        target.deferred = &[];
    }
    named.retain(|target| !target.bugs.is_empty());
    let is_found = |word: &String| named.iter().flat_map(|of| &of.bugs).any(|bug| bug.slug == word);
    if !named.is_empty() && words.iter().all(is_found) {
        return Ok(named);
    }
    let slugs: Vec<_> = targets().iter().flat_map(|of| &of.bugs).map(|bug| bug.slug).collect();
    match words.iter().find(|word| word.contains('/') && !slugs.contains(&word.as_str())) {
        Some(word) => Err(unknown("bug", word, &slugs, "`bisim list all` shows the bugs")),
        None => select(words, Folders::Always),
    }
}

/// Returns the targets to check with the bug `slug`. A single family in `words`, or no word at all,
/// selects the target in it that has the bug.
///
/// # Errors
/// Fails like [`select`], and also if the families in `words` do not have the bug.
pub(super) fn with_bug(words: &[String], slug: &str) -> Result<Vec<Target>, String> {
    let named = select(words, Folders::WhereNoTarget)?;
    let mut family = select(words, Folders::Always)?;
    if let Some(owner) = family.iter().position(|it| it.bugs.iter().any(|bug| bug.slug == slug)) {
        return Ok(if words.len() < 2 { vec![family.swap_remove(owner)] } else { named });
    }
    let hint_among = |targets: &[Target]| bug_named(slug, targets, Folders::WhereNoTarget);
    if let Some(hint) = hint_among(&family).or_else(|| hint_among(&targets())) {
        return Err(hint);
    }
    let slugs: Vec<_> = family.iter().flat_map(|of| &of.bugs).map(|bug| bug.slug).collect();
    let otherwise = match &named[..] {
        [target] => bugs_of_model(target),
        _ if words.is_empty() => "`bisim list all` shows the bugs".to_owned(),
        _ => format!("`bisim list {}` shows the bugs", words.join(" ")),
    };
    Err(unknown("bug", slug, &slugs, &otherwise))
}

/// Returns the target called `name`.
///
/// # Errors
/// If there is none, returns a message that suggests targets for which `takes` is true.
pub(super) fn one(name: &str, takes: impl Fn(&Target) -> bool) -> Result<Target, String> {
    let all = targets();
    match position(&all, name) {
        Some(index) => Ok(all.into_iter().nth(index).expect("the position was just found")),
        None => {
            let names = all.iter().filter(|target| takes(target)).map(Target::name);
            let names: Vec<_> = names.collect();
            Err(unknown("target", name, &names, &format!("use one of {}", names.join(", "))))
        }
    }
}

/// Returns the index of the target `name`, which may have underscores in place of hyphens.
fn position(all: &[Target], name: &str) -> Option<usize> {
    let name = name.replace('_', "-");
    // The tour has another name for this target.
    let name = if name == "thread-pool" { "task-queue" } else { &name };
    all.iter().position(|target| target.name() == name)
}

/// Says which target has the bug that `word` names, with or without the family before the slash.
/// If `folders` is that of `check`, the advice is `check --bug`, provided the model has the bug.
fn bug_named(word: &str, all: &[Target], folders: Folders) -> Option<String> {
    let is_named = |bug: &&Bug| bug.slug == word || bug.slug.rsplit('/').next() == Some(word);
    all.iter().find_map(|target| {
        let (name, bug) = (target.name(), target.bugs.iter().find(is_named)?);
        let command = match folders == Folders::WhereNoTarget {
            true => format!("check {name} --bug"),
            false => "bugs".to_owned(),
        };
        Some(format!("{word} is a bug of {name}: run `bisim {command} {}`", bug.slug))
    })
}

/// Names the command or the page for a file that the user has given in place of a target.
fn file_named(word: &str, all: &[Target]) -> Option<String> {
    let path = Path::new(word);
    let cure = match path.extension()?.to_str()? {
        "tla" | "cfg" | "rs" => {
            let ours = position(all, &path.file_stem()?.to_str()?.to_lowercase());
            let ours = ours.map(|index| all[index].name());
            let ours =
                ours.map(|name| format!("run `bisim check {name}` for the built-in model, or "));
            let ours = ours.unwrap_or_default();
            format!(
                "{ours}see docs/check-your-own.md to check a model of your own, written in Rust"
            )
        }
        "pyv" => format!("run `bisim prove {word}`"),
        "json" => format!("run `bisim replay {word}` for a trace, or `bisim history {word}`"),
        "edn" | "jsonl" | "ndjson" | "log" => {
            format!("run `bisim history {word}`, or see docs/check-your-own.md for a log of steps")
        }
        _ => return None,
    };
    Some(format!("this command takes the name of a target, not the file {word}: {cure}"))
}

fn unknown_target_or_folder(word: &str, all: &[Target], folders: Folders) -> String {
    if let Some(hint) = bug_named(word, all, folders).or_else(|| file_named(word, all)) {
        return hint;
    }
    if word.contains('=') {
        return format!(
            "{word} is not a target: in `bisim check`, repeat --set before each NAME=VALUE"
        );
    }
    let mut names: Vec<_> = all.iter().map(|target| target.name().to_owned()).collect();
    let mut folders: Vec<_> = all.iter().map(|target| target.folder.replace('_', "-")).collect();
    folders.dedup();
    folders.retain(|folder| !names.contains(folder));
    let valid = (names.join(", "), folders.join(", "));
    let valid = format!("use `all`, a target ({}) or a family ({})", valid.0, valid.1);
    names.append(&mut folders);
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    unknown("target", word, &names, &valid)
}

/// Returns the error for an unknown `word`. It suggests a similar name, or else ends with `all`.
pub(super) fn unknown(what: &str, word: &str, names: &[&str], all: &str) -> String {
    let meant = did_you_mean(word, names.iter().copied());
    format!("unknown {what} {word}: {}", meant.as_deref().unwrap_or(all))
}

/// A target's model, with the bounds and the seeded bug that the command line selects.
pub(super) struct Subject<'t> {
    pub(super) target: &'t Target,
    /// The preset that supplies the parameters that `--set` does not override.
    pub(super) preset: Preset,
    /// The scope (named bounds) that supplies the parameters instead of the preset, if any.
    pub(super) scope: Option<&'static Scope>,
    pub(super) params: Params,
    /// True if the command line has a `--set`.
    pub(super) has_settings: bool,
    pub(super) model: Instance,
    /// The seeded bug's slug, the mutated model, and the smallest preset that exposes the bug.
    pub(super) bug: Option<(&'static str, &'t MutatedModel, Preset)>,
}

impl<'t> Subject<'t> {
    /// Builds the model of `target`, with the bug `slug` if given, and the `NAME=VALUE` overrides
    /// in `set`. It uses the preset `presets.0`, or else the bug's preset, or else `presets.1`.
    ///
    /// # Errors
    /// Returns a message that names the invalid argument and the valid choices.
    pub(super) fn new(
        target: &'t Target,
        presets: (Option<Preset>, Preset),
        set: &[String],
        slug: Option<&str>,
    ) -> Result<Self, String> {
        Self::within(target, None, presets, set, slug)
    }

    /// Builds the model like `new`, but takes the parameters from `scope` if there is one.
    pub(super) fn within(
        target: &'t Target,
        scope: Option<&'static Scope>,
        (preset, usual): (Option<Preset>, Preset),
        set: &[String],
        slug: Option<&str>,
    ) -> Result<Self, String> {
        let bug = slug.map(|slug| bug_of(target, slug)).transpose()?;
        let preset = preset.or(bug.map(|(_, _, from)| from)).unwrap_or(usual);
        let params = match scope {
            Some(scope) => scope.params(target.model.parameters),
            None => params_of(target, bug.map(|(_, model, _)| model), preset),
        };
        let params = with_fitting_quorums(changed(target, params, set)?, scope, set);
        let mut model = target.model.at(&params).map_err(|why| match bug {
            None => why.to_string(),
            Some((slug, ..)) => {
                format!("{why} (after applying --set to the bounds of the bug {slug})")
            }
        })?;
        if let Some((_, mutated, _)) = bug {
            model = mutated.at(&params);
        }
        Ok(Self { target, preset, scope, params, has_settings: !set.is_empty(), model, bug })
    }

    pub(super) fn slug(&self) -> Option<&'static str> {
        self.bug.map(|(slug, ..)| slug)
    }

    /// Returns the catalogue entry of the seeded bug, if there is one.
    pub(super) fn record(&self) -> Option<&'t Bug> {
        self.target.bugs.iter().find(|bug| Some(bug.slug) == self.slug())
    }

    /// The first line of a result: the target, its bug and its bounds. Unless `is_full`, it omits
    /// the flags that are off both here and in the standard preset.
    pub(super) fn heading(&self, is_full: bool) -> String {
        let parameters = self.target.model.parameters;
        let (kind, name, params) = match self.scope {
            Some(scope) => ("scope", scope.name, scope.params(parameters)),
            None => ("preset", self.preset.name(), Params::preset(parameters, self.preset)),
        };
        let bug = self.slug().map(|slug| format!(" · bug {slug}")).unwrap_or_default();
        let base = if params == self.params { "" } else { ", modified" };
        let bounds = settings(self.target, &self.params, |it| {
            let values = [self.params.get(it.name), it.presets[Preset::Standard as usize]];
            is_full || !matches!(it.kind, Kind::Flag) || values != [0, 0]
        });
        format!("{}{bug} · {} · {kind} {name}{base}", self.target.name(), bounds.join(" "))
    }

    /// Returns the arguments that make `bisim explore` open the same model.
    pub(super) fn words(&self) -> String {
        let (model, from) = self.bug.map(|(_, model, from)| (model, from)).unzip();
        let usual = params_of(self.target, model, from.unwrap_or(Preset::Quick));
        let bug = self.slug().map(|slug| format!(" --bug {slug}")).unwrap_or_default();
        let others = self.target.model.parameters.iter();
        let others = others.filter(|p| usual.get(p.name) != self.params.get(p.name));
        let set =
            others.map(|p| format!(" --set {}={}", p.name, p.format(self.params.get(p.name))));
        format!("{}{bug}{}", self.target.name(), set.collect::<String>())
    }

    /// Formats the parameters as `NAME=VALUE` words, as `--set` accepts them.
    pub(super) fn bounds(&self) -> String {
        bounds(self.target, &self.params)
    }
}

/// Returns the parameters of `preset`, with the overrides that `bug` needs to cause a violation.
fn params_of(target: &Target, bug: Option<&MutatedModel>, preset: Preset) -> Params {
    let preset_alone = || Params::preset(target.model.parameters, preset);
    bug.map_or_else(preset_alone, |model| model.params(preset))
}

/// Finds the bug `slug`. Returns its slug, its model, and the smallest preset that exposes it.
fn bug_of<'t>(
    target: &'t Target,
    slug: &str,
) -> Result<(&'static str, &'t MutatedModel, Preset), String> {
    let name = target.name();
    let Some(bug) = target.bugs.iter().find(|bug| bug.slug == slug) else {
        if slug.contains('/')
            && let Some(hint) = bug_named(slug, &targets(), Folders::WhereNoTarget)
        {
            return Err(format!("{name} has no such bug; {hint}"));
        }
        let known: Vec<_> = target.bugs.iter().map(|bug| bug.slug).collect();
        return Err(unknown("bug", slug, &known, &bugs_of_model(target)));
    };
    match bug.model() {
        Some((model, from)) => Ok((bug.slug, model, from)),
        None if bug.mutants.is_empty() => {
            Err(format!("{slug} is a known bug that cannot be injected: {}", bug.note))
        }
        None => Err(format!(
            "{slug} is injected into the code, not the model: run `bisim check --bug {slug}`"
        )),
    }
}

/// Lists the bugs that can be injected into the model of `target`, for an error message.
fn bugs_of_model(target: &Target) -> String {
    let known = target.bugs.iter().filter(|bug| bug.model().is_some());
    let known: Vec<_> = known.map(|bug| bug.slug).collect();
    let all = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
    format!("bugs of the model {}: {all}", target.name())
}

/// Applies the `NAME=VALUE` overrides in `set` to `params`.
fn changed(target: &Target, mut params: Params, set: &[String]) -> Result<Params, String> {
    let parameters = target.model.parameters;
    for word in set {
        let Some((name, value)) = word.split_once('=') else {
            return Err(format!("--set {word}: write NAME=VALUE"));
        };
        if name.is_empty() {
            return Err(format!("--set {word}: write NAME=VALUE"));
        }
        let again = set.iter().filter(|word| word.split('=').next() == Some(name)).count() > 1;
        if again {
            return Err(format!("--set {word}: {name} is set twice"));
        }
        let Some(parameter) = parameters.iter().find(|parameter| parameter.name == name) else {
            let names: Vec<_> = parameters.iter().map(|parameter| parameter.name).collect();
            let all = format!("{} has {}", target.name(), names.join(", "));
            return Err(unknown("parameter", name, &names, &all));
        };
        let value = parameter.parse(value).map_err(|why| format!("--set {why}"))?;
        params = params.with(name, value);
    }
    Ok(params)
}

/// Resizes a quorum of Multi-Paxos that `scope` fixes, if `--set` has left it larger than the
/// cluster or too small to meet the other quorum. A quorum that the user has set stays.
fn with_fitting_quorums(params: Params, scope: Option<&Scope>, set: &[String]) -> Params {
    const QUORUMS: [&str; 2] = ["phase1_quorum", "phase2_quorum"];
    let is_set = |name| set.iter().any(|word| word.split('=').next() == Some(name));
    let fixed = scope.iter().flat_map(|scope| scope.constants);
    let free = fixed.filter(|(name, _)| QUORUMS.contains(name) && !is_set(name));
    let Some(&(name, size)) = free.max_by_key(|(_, size)| size) else { return params };
    let acceptors = params.get("acceptors");
    let other = match params.get(if name == QUORUMS[0] { QUORUMS[1] } else { QUORUMS[0] }) {
        0 => acceptors / 2 + 1,
        other => other.min(acceptors),
    };
    params.with(name, size.clamp(acceptors + 1 - other, acceptors))
}

/// Formats `params` as `NAME=VALUE` words, as `--set` accepts them.
pub(super) fn bounds(target: &Target, params: &Params) -> String {
    settings(target, params, |_| true).join(" ")
}

/// Returns `NAME=VALUE` for each of the `params` for which `is_wanted` is true.
pub(super) fn settings(
    target: &Target,
    params: &Params,
    is_wanted: impl Fn(&Parameter) -> bool,
) -> Vec<String> {
    let parameters = target.model.parameters.iter().filter(|it| is_wanted(it));
    parameters.map(|p| format!("{}={}", p.name, p.format(params.get(p.name)))).collect()
}
