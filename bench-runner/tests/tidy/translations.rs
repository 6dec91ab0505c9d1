//! Each guide in `docs/zh-CN` has the same code, numbers, links and tables as the English one.

use regex::Regex;

use super::pages::{lines, local_links};
use super::tree::{expect_none, files, read};

const FOLDER: &str = "docs/zh-CN/";

/// The only sentence with code that a translation adds. It precedes the first sample output.
const OUTPUT_NOTE: &str =
    "本文的示例输出均为英文，加上 `--lang zh` 或将 `LANG` 设为中文即可输出中文。";

/// A code span, the target of a link, or a number.
const TOKEN: &str = r"`[^`]+`|\]\([^)]*\)|[0-9]+(?:[.,][0-9]+)*";

/// What a translation must keep of the text from one heading to the next.
#[derive(Default)]
struct Section {
    heading: String,
    /// The lines of its code blocks, in order and with their fences.
    code: Vec<String>,
    /// Code spans, numbers, links and table rows, which a translation may reorder.
    items: Vec<String>,
}

/// Where `link` leads from the page at `path`, relative to the root of the repository.
fn resolved(path: &str, link: &str) -> String {
    if link.starts_with('#') {
        return [path, link].concat();
    }

    let mut parts: Vec<_> = path.split('/').collect();
    parts.pop();
    for part in link.split('/') {
        if part == ".." {
            parts.pop();
        } else {
            parts.push(part);
        }
    }
    parts.join("/")
}

/// The sections of `page`, which is the guide `name` in `folder`. Its links to the translated `guides`
/// of that folder lose their anchor, which `local_links_resolve` checks.
fn sections(page: &str, folder: &str, name: &str, guides: &[&str]) -> Vec<Section> {
    let token = Regex::new(TOKEN).unwrap();
    let mut all = vec![Section::default()];
    for (line, in_block) in lines(page) {
        if !in_block && line.starts_with('#') {
            all.push(Section { heading: line.to_owned(), ..Section::default() });
        }
        let section = all.last_mut().unwrap();
        if in_block {
            section.code.push(line.to_owned());
            continue;
        }
        if line.starts_with('|') {
            section.items.push(format!("a row of {} cells", line.matches('|').count() - 1));
        }
        let tokens = token.find_iter(line).map(|it| it.as_str());
        let kept = tokens.filter(|it| !it.starts_with(']') || it.contains("://"));
        section.items.extend(kept.map(str::to_owned));
        for link in local_links(line) {
            let target = resolved(&[folder, name].concat(), &link);
            let path = target.split('#').next().and_then(|path| path.strip_prefix(folder));
            section.items.push(match path.filter(|path| guides.contains(path)) {
                Some(guide) => format!("a link to {guide}#"),
                // A picture may have a translation beside it.
                None => format!("a link to {}", target.replace(".zh-CN.png", ".png")),
            });
        }
    }
    all
}

/// The items of `items` that remain when each of `others` cancels an equal one.
fn surplus<'a>(items: &'a [String], others: &[String]) -> Vec<&'a str> {
    let mut rest: Vec<&str> = items.iter().map(String::as_str).collect();
    for other in others {
        if let Some(at) = rest.iter().position(|it| *it == other.as_str()) {
            rest.remove(at);
        }
    }
    rest
}

/// How the translation of the guide `name` differs from it, with one message for each difference.
fn differences(name: &str, english: &str, chinese: &str, guides: &[&str]) -> Vec<String> {
    let english = sections(english, "docs/", name, guides);
    let chinese = sections(chinese, FOLDER, name, guides);

    let depths = |all: &[Section]| -> Vec<usize> {
        all.iter().skip(1).map(|it| it.heading.chars().take_while(|c| *c == '#').count()).collect()
    };
    let expected = depths(&english);
    let found = depths(&chinese);
    if expected != found {
        return vec![format!(
            "{FOLDER}{name}: headings of depth {found:?}, but docs/{name} has {expected:?}: \
             give both the same sections"
        )];
    }

    let mut all = Vec::new();
    for (original, translated) in english.iter().zip(&chinese) {
        let place = format!("{FOLDER}{name}: `{}` (`{}`)", translated.heading, original.heading);
        let compare = |wanted: &[String], actual: &[String]| {
            format!("lacks {:?} and adds {:?}", surplus(wanted, actual), surplus(actual, wanted))
        };

        if original.code != translated.code {
            let change = compare(&original.code, &translated.code);
            all.push(format!("{place}: the code {change}: copy the English blocks, in order"));
        }

        let wanted = &original.items;
        let actual = &translated.items;
        if wanted.len() != actual.len() || !surplus(wanted, actual).is_empty() {
            let change = compare(wanted, actual);
            all.push(format!("{place}: the text {change}: update it from docs/{name}"));
        }
    }
    all
}

/// The page at `path` without its language `switch`; fails the test where that is missing.
fn without_switch(path: &str, switch: &str) -> String {
    let page = read(path);
    assert_eq!(
        page.lines().nth(2),
        Some(switch),
        "{path}: put the language switch under the title"
    );
    page.replacen(switch, "", 1)
}

#[test]
fn translations_match_the_english_guides() {
    let files = files();
    let pages = files.iter().filter(|file| file.has_extension(&["md"]));
    let guides: Vec<&str> = pages.filter_map(|file| file.path.strip_prefix(FOLDER)).collect();
    assert!(!guides.is_empty(), "{FOLDER} has no guides");
    let mut all = Vec::new();
    for name in &guides {
        let up = "../".repeat(name.matches('/').count());
        let english =
            without_switch(&format!("docs/{name}"), &format!("*[简体中文]({up}zh-CN/{name})*"));
        let chinese =
            without_switch(&format!("{FOLDER}{name}"), &format!("*[English]({up}../{name})*"));
        all.extend(differences(name, &english, &chinese.replacen(OUTPUT_NOTE, "", 1), &guides));
    }
    expect_none(&all);
}

#[test]
fn a_changed_command_figure_or_link_is_found() {
    let english = "# A\n```sh\nmake bench\n```\n## B\n`run` sold 1,731 in 2.5 s: \
        [c](c.md#d), [e](a.md#b).\n";
    let chinese = "# 甲\n```sh\nmake bench\n```\n## 乙\n2.5 s 内 `run` 售出 1,731 件：\
        [丙](../c.md#d)、[丁](a.md#乙)。\n";
    assert_eq!(differences("a.md", english, chinese, &["a.md"]), Vec::<String>::new());
    for (old, new, message) in [
        ("bench", "test", r#"(`# A`): the code lacks ["make bench"] and adds ["make test"]"#),
        ("1,731", "1,713", r#"(`## B`): the text lacks ["1,731"] and adds ["1,713"]"#),
        ("`run`", "`plan`", r#"lacks ["`run`"] and adds ["`plan`"]"#),
        ("c.md#d", "c.md#e", r#"adds ["a link to docs/c.md#e"]"#),
        ("## 乙", "### 乙", "headings of depth [1, 3]"),
    ] {
        let found = differences("a.md", english, &chinese.replace(old, new), &["a.md"]);
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(
            found[0].starts_with("docs/zh-CN/a.md: ") && found[0].contains(message),
            "{found:?}"
        );
    }
}
