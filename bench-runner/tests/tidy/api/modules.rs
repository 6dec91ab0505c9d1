//! Parses crates into modules, and resolves the paths in them.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use quote::ToTokens;
use syn::{Attribute, Item, UseTree, Visibility};

/// A name that a module defines or imports. That of a glob import is `*`.
struct Binding {
    name: String,
    is_public: bool,
    /// The imported path; `None` for a definition.
    import: Option<Vec<String>>,
}

/// All modules, by path. A *definition* is the path at which an item is written.
#[derive(Default)]
pub(super) struct Modules {
    pub(super) items: BTreeMap<String, Vec<Item>>,
    bindings: BTreeMap<String, Vec<Binding>>,
    /// The names being resolved, because imports can refer to each other.
    pending: RefCell<BTreeSet<String>>,
}

pub(super) fn is_public(visibility: &Visibility) -> bool {
    matches!(visibility, Visibility::Public(_))
}

pub(super) fn has_attribute(attributes: &[Attribute], text: &str) -> bool {
    attributes.iter().any(|attribute| attribute.meta.to_token_stream().to_string() == text)
}

/// The name and the visibility of what `item` defines.
pub(super) fn defined(item: &Item) -> Option<(String, &Visibility)> {
    let (name, visibility) = match item {
        Item::Const(item) => (&item.ident, &item.vis),
        Item::Enum(item) => (&item.ident, &item.vis),
        Item::Fn(item) => (&item.sig.ident, &item.vis),
        Item::Mod(item) => (&item.ident, &item.vis),
        Item::Static(item) => (&item.ident, &item.vis),
        Item::Struct(item) => (&item.ident, &item.vis),
        Item::Trait(item) => (&item.ident, &item.vis),
        Item::Type(item) => (&item.ident, &item.vis),
        _ => return None,
    };
    Some((name.to_string(), visibility))
}

fn imports(tree: &UseTree, prefix: &[String], is_public: bool) -> Vec<Binding> {
    let below = |name: &syn::Ident| {
        let last = (name != "self").then(|| name.to_string());
        prefix.iter().cloned().chain(last).collect::<Vec<_>>()
    };
    let one = |name: String, path| vec![Binding { name, is_public, import: Some(path) }];
    match tree {
        UseTree::Path(path) => imports(&path.tree, &below(&path.ident), is_public),
        UseTree::Name(name) => one(below(&name.ident).pop().unwrap(), below(&name.ident)),
        UseTree::Rename(name) => one(name.rename.to_string(), below(&name.ident)),
        UseTree::Glob(_) => one("*".to_owned(), prefix.to_vec()),
        UseTree::Group(group) => {
            group.items.iter().flat_map(|tree| imports(tree, prefix, is_public)).collect()
        }
    }
}

impl Modules {
    /// Adds the module `path` and those in it. `source` gives the text of a module's file.
    pub(super) fn load(&mut self, path: &str, source: &dyn Fn(&str) -> String) {
        let file = syn::parse_file(&source(path)).unwrap_or_else(|error| panic!("{path}: {error}"));
        self.add(path, file.items, source);
    }

    fn add(&mut self, path: &str, mut items: Vec<Item>, source: &dyn Fn(&str) -> String) {
        items.retain(|item| match item {
            Item::Mod(syn::ItemMod { attrs, .. }) | Item::Impl(syn::ItemImpl { attrs, .. }) => {
                !has_attribute(attrs, "cfg (test)")
            }
            _ => true,
        });
        let mut bindings = Vec::new();
        for item in &mut items {
            if let Some((name, visibility)) = defined(item) {
                bindings.push(Binding { name, is_public: is_public(visibility), import: None });
            }
            match item {
                Item::Use(item) => bindings.extend(imports(&item.tree, &[], is_public(&item.vis))),
                Item::Mod(module) => {
                    let inner = format!("{path}::{}", module.ident);
                    match module.content.take() {
                        Some((_, items)) => self.add(&inner, items, source),
                        None => self.load(&inner, source),
                    }
                }
                _ => {}
            }
        }
        self.bindings.insert(path.to_owned(), bindings);
        self.items.insert(path.to_owned(), items);
    }

    /// The definitions that `path` names in `module`: a function and a module can share a name.
    /// The path of an item of another library is completed from the imports.
    pub(super) fn resolve(&self, module: &str, path: &[String]) -> Vec<String> {
        let mut found = match &*path[0] {
            "crate" => vec![module.split(':').next().unwrap().to_owned()],
            "self" => vec![module.to_owned()],
            first => self.members(module, first),
        };
        // The macro `anyhow::anyhow` does not hide its crate.
        found.retain(|name| *name != format!("{0}::{0}", path[0]));
        if found.is_empty() {
            found.push(path[0].clone());
        }
        for name in &path[1..] {
            found = match found.iter().find(|parent| self.items.contains_key(*parent)) {
                Some(parent) => self.members(parent, name),
                None => found.iter().map(|parent| format!("{parent}::{name}")).collect(),
            };
        }
        found
    }

    fn members(&self, module: &str, name: &str) -> Vec<String> {
        if name == "super" {
            return vec![module.rsplit_once("::").unwrap().0.to_owned()];
        }
        let named = |name| self.bindings[module].iter().filter(move |it| it.name == name);
        let path = format!("{module}::{name}");
        if !self.pending.borrow_mut().insert(path.clone()) {
            return named(name).filter(|it| it.import.is_none()).map(|_| path.clone()).collect();
        }
        let mut found: Vec<_> = named(name).flat_map(|it| self.targets(module, it)).collect();
        if found.is_empty() {
            let globs = named("*").flat_map(|glob| self.targets(module, glob));
            let globs = globs.filter(|from| self.items.contains_key(from));
            found.extend(globs.flat_map(|from| self.members(&from, name)));
        }
        self.pending.borrow_mut().remove(&path);
        found
    }

    fn targets(&self, module: &str, binding: &Binding) -> Vec<String> {
        match &binding.import {
            Some(path) => self.resolve(module, path),
            None => vec![format!("{module}::{}", binding.name)],
        }
    }

    /// Adds the public paths below `path`, a path of `module`, to those of each definition.
    pub(super) fn export(
        &self,
        path: &str,
        module: &str,
        paths: &mut BTreeMap<String, BTreeSet<String>>,
    ) {
        let offered = |binding: &&Binding| binding.is_public && binding.name != "internal";
        for binding in self.bindings[module].iter().filter(offered) {
            for target in self.targets(module, binding) {
                let is_module = self.items.contains_key(&target);
                let mut inner = path.to_owned();
                if binding.name != "*" {
                    inner = format!("{path}::{}", binding.name);
                    paths.entry(target.clone()).or_default().insert(inner.clone());
                }
                if is_module {
                    self.export(&inner, &target, paths);
                }
            }
        }
    }
}
