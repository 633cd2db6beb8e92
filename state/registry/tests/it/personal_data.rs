//! Every table says in `personal_data.txt` what it holds of a person. The tables are found in the
//! sources, so that none can be forgotten.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

const DECLARATIONS: &str = include_str!("../../personal_data.txt");
/// How a source makes a table, or names rows without one.
const MAKERS: [&str; 4] = ["Table::of::<", "Table::with_tag(", "Makers::with_tag(", "[space::"];
/// What a domain has that removes a person's rows.
const ERASERS: [&str; 2] = ["fn erase(", "AccountState::Deleted"];

/// The crates in `state` that have no domain.
const WITHOUT_DOMAINS: [&str; 2] = ["registry", "rooms"];
/// The modules that name the rows of chat's rules, whose tables are read from `chat/src/key.rs`.
const OF_CHAT_RULES: [&str; 5] = ["chat_table", "key", "query", "remains", "restore"];

/// The top-level module, and the name in it.
type TableName = (String, String);

/// What each table holds: `none`, `id`, `erased` or `stays`.
fn declarations() -> BTreeMap<TableName, &'static str> {
    let lines = DECLARATIONS.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let declaration = |line: &'static str| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [module, name, holds @ ("none" | "id"), ..]
        | [module, name, holds @ ("erased" | "stays"), _, ..] => {
            ((module.to_string(), name.to_string()), holds)
        }
        _ => panic!("this line is not as the head of personal_data.txt says: {line}"),
    };
    lines.map(declaration).collect()
}

fn state_folder() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

/// The sources that are no tests, joined for each top-level module of the crates with domains.
pub(crate) fn modules() -> BTreeMap<String, String> {
    let crates = fs::read_dir(state_folder()).unwrap().map(|entry| entry.unwrap().path());
    let mut modules = BTreeMap::new();
    for folder in crates.filter(|path| !WITHOUT_DOMAINS.iter().any(|name| path.ends_with(name))) {
        add_modules(&folder.join("src"), &mut modules);
    }
    modules
}

fn add_modules(root: &Path, modules: &mut BTreeMap<String, String>) {
    let mut paths: Vec<PathBuf> = vec![root.into()];

    while let Some(path) = paths.pop() {
        let stem = path.file_stem().unwrap();
        if stem == "tests" {
            continue;
        }
        if path.is_dir() {
            paths.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
        } else {
            let top = path.strip_prefix(root).unwrap().iter().next().unwrap();
            // The folder `domain` is chat's. The machine's `domain.rs` has the trait.
            let name = if top == "domain" { "chat" } else { top.to_str().unwrap() };
            let module = name.trim_end_matches(".rs").to_string();
            modules.entry(module).or_default().push_str(&fs::read_to_string(&path).unwrap());
        }
    }
}

/// The constants, fields or functions in which a source makes tables.
fn tables_in(source: &str) -> BTreeSet<&str> {
    let places = MAKERS.iter().flat_map(|maker| source.match_indices(maker));
    let name_at = |(at, _)| {
        let before = source[..at].trim_end_matches(['&', ' ', '\n']);
        let named = match before.chars().last().unwrap() {
            '=' => before.rsplit_once("const ").unwrap().1,
            ':' => before.rsplit_once(' ').unwrap().1,
            _ => before.rsplit_once("fn ").unwrap().1,
        };
        first_word(named)
    };
    places.map(name_at).collect()
}

/// The names that a block gives numbers to, as in `Totals = 0,` or `const HEAD: u8 = b'h';`.
fn numbered_in<'a>(source: &'a str, opening: &str) -> Vec<&'a str> {
    let block = source.split_once(opening).unwrap().1.split_once("\n}").unwrap().0;
    let lines = block.lines().map(str::trim).filter(|line| !line.starts_with("//"));
    let numbered = lines.filter(|line| line.contains(" = "));
    numbered.map(|line| first_word(line.rsplit("const ").next().unwrap())).collect()
}

fn first_word(text: &str) -> &str {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next().unwrap()
}

fn tables() -> BTreeSet<TableName> {
    let modules = modules();
    let mut tables = BTreeSet::new();
    let mut add = |module: &str, name: &str| tables.insert((module.to_string(), name.to_string()));

    // `Table` itself, and the function by which SMS makes the tables of its list.
    let is_read = |module: &str| module != "table" && !OF_CHAT_RULES.contains(&module);
    for (module, source) in modules.iter().filter(|(module, _)| is_read(module)) {
        for name in tables_in(source).into_iter().filter(|name| *name != "table") {
            add(module, name);
        }
    }
    for name in numbered_in(&modules["sms"], "enum Number {") {
        add("sms", name);
    }
    let keys = fs::read_to_string(state_folder().join("chat/src/key.rs")).unwrap();
    for name in numbered_in(&keys, "mod table {") {
        add("chat", name);
    }
    tables
}

#[test]
fn every_table_says_whether_it_holds_personal_data() {
    let tables = tables();
    let declared: BTreeSet<TableName> = declarations().into_keys().collect();
    let show = |(module, name): &TableName| format!("{module} {name}");

    let undeclared: Vec<String> = tables.difference(&declared).map(show).collect();
    assert!(undeclared.is_empty(), "add these to state/registry/personal_data.txt: {undeclared:?}");
    let gone: Vec<String> = declared.difference(&tables).map(show).collect();
    assert!(
        gone.is_empty(),
        "state/registry/personal_data.txt has tables that do not exist: {gone:?}"
    );
}

#[test]
fn a_module_whose_tables_are_erased_has_code_for_that() {
    let modules = modules();
    for ((module, name), _) in declarations().iter().filter(|(_, holds)| **holds == "erased") {
        let module = if module == "chat_files" { "files" } else { module };
        let has_eraser = ERASERS.iter().any(|eraser| modules[module].contains(eraser));
        assert!(has_eraser, "nothing erases {name}: implement Domain::erase in {module}");
    }
}

#[test]
fn a_table_is_found_however_it_is_written() {
    let source = "const PLAIN: Table<u64> = Table::of::<Notes>(0);
        pub(super) const WRAPPED: Table<(u64, String)> =
            Table::with_tag(TAG, 1);
        const BARE: &[u8] = &[space::ROOMS, 12];
        fn made(number: u8) -> Table<u64> { Table::of::<Notes>(number) }
        const fn both() -> Self { Self { field: Table::with_tag(TAG, 2) } }";
    assert_eq!(tables_in(source), ["BARE", "PLAIN", "WRAPPED", "field", "made"].into());
}
