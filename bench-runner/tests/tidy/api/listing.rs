//! Lists a public API as facts that programs rely on, one in each line. A compatible change only
//! adds lines. Auto traits, and items that macros write, are not listed unless `source` expands them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use itertools::Itertools as _;
use quote::ToTokens;
use regex::Regex;
use syn::punctuated::Punctuated;
use syn::visit_mut::{self, VisitMut};
use syn::{Attribute, Fields, FnArg, ImplItem, Item, Path, Signature, Token, TraitItem};

use super::modules::{Modules, defined, has_attribute, is_public};

/// The facts about the public items of `crates`. An item that has several paths is described under
/// the one that `released` describes, so that it can be moved and renamed.
pub(super) fn listing(
    crates: &[String],
    source: &dyn Fn(&str) -> String,
    released: &BTreeSet<String>,
) -> BTreeSet<String> {
    let mut modules = Modules::default();
    let mut paths = BTreeMap::new();
    for name in crates {
        modules.load(name, source);
    }
    for name in crates {
        modules.export(name, name, &mut paths);
    }
    let described: BTreeSet<_> =
        released.iter().filter_map(|line| Some(line.split_once(" is ")?.0)).collect();
    let mut names = BTreeMap::new();
    let mut lines = BTreeSet::new();
    for (definition, paths) in &paths {
        let name = paths.iter().find(|path| described.contains(path.as_str()));
        let name = name.or(paths.get(definition)).or(paths.first()).unwrap();
        let aliases = paths.iter().filter(|path| *path != name);
        lines.extend(aliases.map(|path| format!("{path} = {name}")));
        names.insert(definition.clone(), name.clone());
    }
    for (module, items) in &modules.items {
        let mut scope =
            Scope { modules: &modules, module, names: &names, lines: &mut lines, mentions: vec![] };
        for item in items {
            scope.item(item);
        }
    }
    lines
}

/// Describes the items of one module.
struct Scope<'a> {
    modules: &'a Modules,
    module: &'a str,
    /// The public name of each definition that has one.
    names: &'a BTreeMap<String, String>,
    lines: &'a mut BTreeSet<String>,
    /// The definitions in the workspace that printed paths have named.
    mentions: Vec<String>,
}

impl VisitMut for Scope<'_> {
    /// Makes a path independent of imports and of renamed items.
    fn visit_path_mut(&mut self, path: &mut Path) {
        visit_mut::visit_path_mut(self, path);
        let written = path.segments.iter().map(|it| it.ident.to_string()).collect_vec();
        let Some(mut name) = self.modules.resolve(self.module, &written).pop() else { return };
        if name.rsplit_once("::").is_some_and(|it| self.modules.items.contains_key(it.0)) {
            self.mentions.push(name.clone());
            name = last(self.names.get(&name).unwrap_or(&name)).to_owned();
        }
        let arguments = path.segments.pop().unwrap().into_value().arguments;
        *path = syn::parse_str(&name).unwrap();
        path.segments.last_mut().unwrap().arguments = arguments;
    }
}

fn last(path: &str) -> &str {
    path.rsplit(':').next().unwrap()
}

fn text(tokens: &impl ToTokens) -> String {
    static SPACE: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r" ?(::|<) ?|([&?]) |(?: ,)? ([>\])])|(?: ,$)| ([,;:])").unwrap()
    });
    SPACE.replace_all(&tokens.to_token_stream().to_string(), "$1$2$3$4").into_owned()
}

impl Scope<'_> {
    fn add(&mut self, line: String) {
        self.lines.insert(line);
    }

    fn type_text(&mut self, written: &syn::Type) -> String {
        let mut resolved = written.clone();
        self.visit_type_mut(&mut resolved);
        text(&resolved)
    }

    fn generics(&mut self, written: &syn::Generics) -> String {
        let mut generics = written.clone();
        self.visit_generics_mut(&mut generics);
        let bounds = generics.where_clause.iter().map(|bounds| format!(" {}", text(bounds)));
        text(&generics) + &bounds.collect::<String>()
    }

    /// A trait without its module, which a derive does not name.
    fn trait_text(&mut self, written: &Path) -> String {
        let mut path = written.clone();
        self.visit_path_mut(&mut path);
        text(path.segments.last().unwrap())
    }

    fn function(&mut self, name: &str, kind: &str, signature: &Signature) {
        let parameter = |parameter: &FnArg| match parameter {
            FnArg::Receiver(receiver) => self.type_text(&receiver.ty).replace("Self", "self"),
            FnArg::Typed(typed) => self.type_text(&typed.ty),
        };
        let parameters = signature.inputs.iter().map(parameter).join(", ");
        let result = match &signature.output {
            syn::ReturnType::Default => String::new(),
            syn::ReturnType::Type(_, result) => format!(" -> {}", self.type_text(result)),
        };
        let generics = self.generics(&signature.generics);
        let is_async = if signature.asyncness.is_some() { "async " } else { "" };
        self.add(format!("{name} is {is_async}{kind}{generics}({parameters}){result}"));
        if signature.constness.is_some() {
            self.add(format!("{name} runs in constants"));
        }
    }

    fn typed(&mut self, name: &str, kind: &str, written: &syn::Type) {
        let resolved = self.type_text(written);
        self.add(format!("{name} is {kind} {resolved}"));
    }

    /// Lists the public `fields`. A struct or variant that programs can construct cannot grow.
    fn fields(&mut self, name: &str, fields: &Fields, attributes: &[Attribute], in_enum: bool) {
        let visible = |field: &&syn::Field| in_enum || is_public(&field.vis);
        for (member, field) in fields.members().zip(fields).filter(|it| visible(&it.1)) {
            self.typed(&format!("{name}.{}", text(&member)), "field", &field.ty);
        }
        let is_open = fields.iter().all(|field| visible(&field))
            && !has_attribute(attributes, "non_exhaustive")
            && !(in_enum && fields.is_empty());
        if is_open {
            let members = fields.members().map(|member| text(&member)).sorted().join(", ");
            self.add(format!("{name} has only {{ {members} }}"));
        }
    }

    fn data_type(&mut self, name: &str, kind: &str, of: &syn::Generics, attributes: &[Attribute]) {
        let generics = self.generics(of);
        self.add(format!("{name} is {kind}{generics}"));
        for derive in attributes.iter().filter(|attribute| attribute.path().is_ident("derive")) {
            let traits = derive.parse_args_with(Punctuated::<Path, Token![,]>::parse_terminated);
            for derived in traits.unwrap() {
                let derived = self.trait_text(&derived);
                self.add(format!("{name} implements {derived}"));
            }
        }
    }

    fn enumeration(&mut self, name: &str, item: &syn::ItemEnum) {
        self.data_type(name, "enum", &item.generics, &item.attrs);
        for variant in &item.variants {
            let path = format!("{name}::{}", variant.ident);
            let kind = if variant.fields.is_empty() { "unit variant" } else { "variant" };
            self.add(format!("{path} is {kind}"));
            self.fields(&path, &variant.fields, &variant.attrs, true);
            for field in variant.fields.iter().filter(|it| has_attribute(&it.attrs, "from")) {
                let source = self.type_text(&field.ty);
                self.add(format!("{name} implements From<{source}>"));
            }
        }
        if !has_attribute(&item.attrs, "non_exhaustive") {
            let variants = item.variants.iter().map(|variant| &variant.ident).sorted().join(", ");
            self.add(format!("{name} has only {{ {variants} }}"));
        }
    }

    fn interface(&mut self, name: &str, item: &syn::ItemTrait) {
        let generics = self.generics(&item.generics);
        let mut bounds = item.supertraits.clone();
        bounds.iter_mut().for_each(|bound| self.visit_type_param_bound_mut(bound));
        let bounds = if bounds.is_empty() { String::new() } else { format!(": {}", text(&bounds)) };
        self.add(format!("{name} is trait{generics}{bounds}"));
        for member in &item.items {
            let (member, has_default) = match member {
                TraitItem::Fn(method) => {
                    self.function(&format!("{name}::{}", method.sig.ident), "method", &method.sig);
                    (&method.sig.ident, method.default.is_some())
                }
                TraitItem::Const(constant) => {
                    self.typed(&format!("{name}::{}", constant.ident), "const", &constant.ty);
                    (&constant.ident, constant.default.is_some())
                }
                TraitItem::Type(associated) => {
                    self.add(format!("{name}::{} is type", associated.ident));
                    continue;
                }
                _ => continue,
            };
            self.lines.extend(has_default.then(|| format!("{name}::{member} has a default")));
        }
        if !bounds.contains("Sealed") {
            self.add(format!("{name} can be implemented"));
        }
    }

    fn implementation(&mut self, item: &syn::ItemImpl) {
        self.mentions.clear();
        let own_type = self.type_text(&item.self_ty);
        let implemented = item.trait_.as_ref().map(|(_, path, _)| self.trait_text(path));
        let names: Option<Vec<_>> = self.mentions.iter().map(|it| self.names.get(it)).collect();
        let Some(names) = names.filter(|names| !names.is_empty()) else { return };
        let own_name = own_type.split('<').next().unwrap();
        let owner = names.iter().find(|name| last(name) == own_name);
        let subject = owner.map_or_else(|| format!("{}: {own_type}", names[0]), |it| (*it).clone());
        if let Some(implemented) = &implemented {
            self.add(format!("{subject} implements {implemented}"));
        }
        for member in &item.items {
            match member {
                ImplItem::Fn(method) if is_public(&method.vis) => {
                    self.function(&format!("{subject}::{}", method.sig.ident), "fn", &method.sig);
                }
                ImplItem::Const(constant) if is_public(&constant.vis) => {
                    self.typed(&format!("{subject}::{}", constant.ident), "const", &constant.ty);
                }
                ImplItem::Type(associated) => {
                    let name = &associated.ident;
                    let value = self.type_text(&associated.ty);
                    let implemented = implemented.as_ref().unwrap();
                    self.add(format!("{subject} implements {implemented} with {name} = {value}"));
                }
                _ => {}
            }
        }
    }

    fn item(&mut self, item: &Item) {
        if let Item::Impl(item) = item {
            return self.implementation(item);
        }
        let names = self.names;
        let public = defined(item).filter(|it| is_public(it.1));
        let Some(name) = public.and_then(|it| names.get(&format!("{}::{}", self.module, it.0)))
        else {
            return;
        };
        match item {
            Item::Const(item) => self.typed(name, "const", &item.ty),
            Item::Static(item) => self.typed(name, "static", &item.ty),
            Item::Type(item) => self.typed(name, "type", &item.ty),
            Item::Fn(item) => self.function(name, "fn", &item.sig),
            Item::Enum(item) => self.enumeration(name, item),
            Item::Trait(item) => self.interface(name, item),
            Item::Struct(item) => {
                self.data_type(name, "struct", &item.generics, &item.attrs);
                self.fields(name, &item.fields, &item.attrs, false);
            }
            _ => self.add(format!("{name} is mod")),
        }
    }
}
