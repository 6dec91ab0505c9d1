//! The groups in which the help lists the commands. clap itself has headings only for flags.

use std::fmt::Write as _;

use clap::Command;

struct Group {
    heading: &'static str,
    commands: &'static [&'static str],
}

/// Every visible command is in exactly one group.
const GROUPS: &[Group] = &[
    Group {
        heading: "Choose a lock, find its capacity, and check each change:",
        commands: &["choose", "capacity", "run", "gate", "compare"],
    },
    Group { heading: "Audit a lock or an application:", commands: &["audit", "driver"] },
    Group {
        heading: "Write scenarios:",
        commands: &["init", "profile", "plan", "list", "explain", "schema"],
    },
    Group { heading: "Read saved runs:", commands: &["report", "history", "trend", "judge"] },
    Group { heading: "Send load from several hosts:", commands: &["host", "kubernetes"] },
    Group {
        heading: "Set up and maintain:",
        commands: &["doctor", "selftest", "clean", "completions", "help"],
    },
];

/// `program` with its commands in the order of the groups.
pub(super) fn ordered(program: Command) -> Command {
    program.mut_subcommands(|command| {
        let mut names = GROUPS.iter().flat_map(|group| group.commands);
        match names.position(|name| *name == command.get_name()) {
            Some(place) => command.display_order(place),
            None => command,
        }
    })
}

/// `program` with a help that lists its commands under the headings of their groups.
pub(super) fn grouped(program: Command) -> Command {
    let program = ordered(program);
    let style = *program.get_styles().get_header();

    // clap aligns and wraps the whole list, and the headings go between its lines.
    let list = program.clone().help_template("{subcommands}").render_help();
    let plain = list.to_string();
    let styled = list.ansi().to_string();

    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    let mut current = None;
    for (plain_line, styled_line) in plain.lines().zip(styled.lines()) {
        if let Some(heading) = heading_of(plain_line)
            && current != Some(heading)
        {
            let _ = writeln!(template, "\n{style}{heading}{style:#}");
            current = Some(heading);
        }
        let _ = writeln!(template, "{styled_line}");
    }

    let _ = write!(template, "\n{style}Options:{style:#}\n{{options}}{{after-help}}");
    program.help_template(template)
}

/// The heading of the command that `line` names; `None` if the line continues a summary, and is
/// therefore indented further.
fn heading_of(line: &str) -> Option<&'static str> {
    let name = line.strip_prefix("  ")?.split(' ').next()?;
    GROUPS.iter().find(|group| group.commands.contains(&name)).map(|group| group.heading)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;
    use itertools::Itertools as _;

    use super::*;
    use crate::cli::arguments::Arguments;

    #[test]
    fn every_visible_command_is_in_exactly_one_group() {
        let mut program = Arguments::command();
        program.build();
        let visible = program.get_subcommands().filter(|it| !it.is_hide_set());

        let miscounted = visible.map(Command::get_name).filter(|name| {
            GROUPS.iter().flat_map(|group| group.commands).filter(|it| *it == name).count() != 1
        });
        assert_eq!(miscounted.collect_vec(), [""; 0], "list each of these once in `GROUPS`");
    }

    #[test]
    fn a_missing_command_or_group_is_left_out() {
        let program = Command::new("lockbench")
            .subcommand(Command::new("doctor").about("Examine"))
            .subcommand(Command::new("run").about("Measure"));

        let help = grouped(program).render_help().to_string();
        let expected =
            "each change:\n  run     Measure\n\nSet up and maintain:\n  doctor  Examine\n";
        assert!(help.contains(expected), "{help}");
    }

    #[test]
    fn the_width_changes_only_where_lines_break() {
        let words = |width| {
            let help = grouped(Arguments::command().term_width(width)).render_help().to_string();
            help.split_whitespace().join(" ")
        };
        for width in [20, 40, 60, 80] {
            assert_eq!(words(width), words(0), "{width} columns");
        }
    }
}
