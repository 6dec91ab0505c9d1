//! Picks the lines of a build tool's or a driver's log that say why it failed.

use std::path::Path;

use itertools::Itertools as _;

const LINES_MAX: usize = 12;
const COLUMNS_MAX: usize = 400;

/// The lines of `log` that explain a failure, each indented on a new line.
pub(super) fn errors_in(log: &Path) -> String {
    excerpt(&String::from_utf8_lossy(&std::fs::read(log).unwrap_or_default()))
}

fn excerpt(text: &str) -> String {
    // Stack frames would crowd out the messages.
    let is_frame = |line: &str| ["at ", "... "].iter().any(|it| line.trim_start().starts_with(it));
    let lines = text.lines().filter(|it| !it.trim().is_empty() && !is_frame(it)).collect_vec();

    // Maven, npm, pip and javac name the cause first, and then give general advice. Other programs
    // end with it. Only javac follows the locale.
    let is_first = |line: &&str| {
        ["[ERROR]", "npm error", "npm ERR!", "ERROR:"].iter().any(|it| line.starts_with(it))
            || [": error: ", ": 错误: "].iter().any(|it| line.contains(it))
    };
    let start = lines.iter().position(is_first).unwrap_or(lines.len().saturating_sub(LINES_MAX));

    let is_advice = |line: &str| line.starts_with("[INFO]") || line.trim_end() == "[ERROR]";
    let shown = lines[start..].iter().filter(|it| !is_advice(it)).take(LINES_MAX);
    shown.flat_map(|line| "\n  ".chars().chain(line.chars().take(COLUMNS_MAX))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_error_of_a_build_is_shown() {
        let advice = "[ERROR] Re-run Maven using the -X switch\n".repeat(20);
        let log = format!(
            "[INFO] Compiling\n[ERROR] Lock.java:[3,1] cannot find symbol\n  symbol: class RLock\n\
             [INFO] 1 error\n{advice}"
        );
        let shown = excerpt(&log);
        let cause =
            "\n  [ERROR] Lock.java:[3,1] cannot find symbol\n    symbol: class RLock\n  [ERROR] Re";
        assert!(shown.starts_with(cause), "{shown}");
        assert_eq!(shown.matches('\n').count(), LINES_MAX);
    }

    #[test]
    fn a_stack_trace_keeps_its_causes() {
        let frames = "\tat a.b(C.java:1)\n".repeat(50);
        let log = format!("java.lang.Error\n{frames}Caused by: no codec\n{frames}\t... 9 more\n");
        assert_eq!(excerpt(&log), "\n  java.lang.Error\n  Caused by: no codec");
        assert_eq!(excerpt(""), "");
    }
}
