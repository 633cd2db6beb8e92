//! What only the source knows of the configuration's structs: doc comments, types and order.

use std::{collections::BTreeSet, fs, path::Path};

use syn::{Attribute, Expr, ExprLit, GenericArgument, Item, Lit, Meta, PathArguments};

/// Folders without configuration, some of them huge.
const SKIPPED_FOLDERS: [&str; 3] = ["node_modules", "target", "tests"];

/// The structs of the workspace that may be tables of the configuration.
#[derive(Default)]
pub(super) struct Structs(Vec<Struct>);

pub(super) struct Struct {
    name: String,
    /// Whether its fields may be left out.
    pub(super) has_defaults: bool,
    pub(super) fields: Vec<Field>,
}

pub(super) struct Field {
    pub(super) name: String,
    /// The doc comment, as one line.
    pub(super) doc: String,
    pub(super) kind: Kind,
    /// Whether it may be left out although the others may not.
    pub(super) has_default: bool,
}

/// A field's type, without `Option` and without the path of its name.
pub(super) enum Kind {
    Named(String),
    List(Box<Self>),
    /// A table whose keys the operator chooses.
    Map(Box<Self>),
}

impl Structs {
    pub(super) fn read(workspace: &Path) -> Self {
        let mut structs = Self::default();
        structs.add_folder(workspace);
        structs
    }

    pub(super) fn find(&self, name: &str) -> Option<&Struct> {
        self.0.iter().find(|found| found.name == name)
    }

    /// The fields of the struct with this name and exactly these keys. Many structs are called
    /// `Config`, and their keys tell them apart without resolving imports.
    pub(super) fn fields(&self, name: &str, keys: &BTreeSet<&str>) -> Option<&[Field]> {
        let named = self.0.iter().filter(|candidate| candidate.name == name);
        named
            .map(|candidate| &candidate.fields[..])
            .find(|fields| *keys == fields.iter().map(|field| field.name.as_str()).collect())
    }

    fn add_folder(&mut self, folder: &Path) {
        let mut entries: Vec<_> = fs::read_dir(folder).unwrap().map(Result::unwrap).collect();
        entries.sort_by_key(fs::DirEntry::file_name);

        for entry in entries {
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with('.') || SKIPPED_FOLDERS.contains(&name.as_str()) {
                continue;
            }
            if entry.file_type().unwrap().is_dir() {
                self.add_folder(&entry.path());
            } else if name.ends_with(".rs") {
                self.add_file(&fs::read_to_string(entry.path()).unwrap());
            }
        }
    }

    fn add_file(&mut self, text: &str) {
        // Parsing every file of the workspace would take many seconds.
        if !text.contains("\n#[serde(") {
            return;
        }

        for item in syn::parse_file(text).unwrap().items {
            let Item::Struct(item) = item else { continue };
            let has_defaults = has_serde_option(&item.attrs, "default");
            if has_defaults || has_serde_option(&item.attrs, "deny_unknown_fields") {
                let fields = item.fields.iter().filter_map(Field::new).collect();
                self.0.push(Struct { name: item.ident.to_string(), has_defaults, fields });
            }
        }
    }
}

impl Field {
    /// `None`: the field is not a key.
    fn new(field: &syn::Field) -> Option<Self> {
        if has_serde_option(&field.attrs, "skip") {
            return None;
        }

        let lines: Vec<String> = field.attrs.iter().filter_map(doc_line).collect();
        Some(Self {
            name: field.ident.as_ref()?.to_string(),
            doc: lines.join(" "),
            kind: Kind::new(&field.ty)?,
            has_default: has_serde_option(&field.attrs, "default"),
        })
    }
}

impl Kind {
    fn new(written: &syn::Type) -> Option<Self> {
        let segment = match written {
            syn::Type::Array(array) => return Some(Self::List(Box::new(Self::new(&array.elem)?))),
            syn::Type::Path(path) => path.path.segments.last()?,
            _ => return None,
        };
        let name = segment.ident.to_string();
        let PathArguments::AngleBracketed(generics) = &segment.arguments else {
            return Some(Self::Named(name));
        };

        let GenericArgument::Type(inner) = generics.args.last()? else { return None };
        let inner = Self::new(inner)?;
        match name.as_str() {
            "Option" => Some(inner),
            "Vec" => Some(Self::List(Box::new(inner))),
            "BTreeMap" => Some(Self::Map(Box::new(inner))),
            _ => None,
        }
    }
}

fn has_serde_option(attributes: &[Attribute], option: &str) -> bool {
    attributes.iter().any(|attribute| match &attribute.meta {
        Meta::List(list) if list.path.is_ident("serde") => {
            list.tokens.to_string().split(',').any(|written| written.trim() == option)
        }
        _ => false,
    })
}

fn doc_line(attribute: &Attribute) -> Option<String> {
    let Meta::NameValue(pair) = &attribute.meta else { return None };
    let Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) = &pair.value else { return None };
    pair.path.is_ident("doc").then(|| text.value().trim().to_owned())
}
