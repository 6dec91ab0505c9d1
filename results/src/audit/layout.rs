//! Lays out a timeline as rows, and as text.

use history::timeline::{Kind, Step};
use text::escape::{clipped, plain};
use text::grid::hanging;
use text::lang::Lang;
use textwrap::core::display_width;

/// The most characters that are shown of a step. A tap records fewer.
const TEXT_MAX: usize = 1_000;

/// The least room for the text of a step on one line, however narrow the output is.
const TEXT_ROOM_MIN: usize = 40;

/// A step as it is shown. Each text is one line without control characters.
pub struct Row {
    pub time: String,
    pub client: String,
    pub server: String,
    /// An arrow or a word for the kind of step.
    pub mark: &'static str,
    pub text: String,
    /// The CSS class of its kind.
    pub class: &'static str,
}

pub fn rows(steps: &[Step], lang: Lang) -> Vec<Row> {
    let row = |step: &Step| {
        let (mark, class) = match step.kind {
            Kind::Call => (lang.pick("call", "调用"), "call"),
            Kind::Return => (lang.pick("return", "返回"), "call"),
            Kind::Request => ("→", "wire"),
            Kind::Reply => ("←", "wire"),
            Kind::Event => ("!", "event"),
            Kind::State => (lang.pick("state", "状态"), "state"),
        };

        let text = match (&step.message, step.kind) {
            (Some(message), _) => message.text(lang),
            (None, Kind::Return) => answer(&step.text, lang),
            // Traffic stays as it was sent, unless only its size was recorded.
            (None, Kind::Request | Kind::Reply) if !step.is_undecoded() => step.text.clone(),
            (None, _) => lang.show(&step.text),
        };

        Row {
            time: format!("{:.1}ms", step.at_us as f64 / 1e3),
            client: plain(&step.client),
            server: plain(&step.server),
            mark,
            text: clipped(&text, TEXT_MAX),
            class,
        }
    };
    steps.iter().map(row).collect()
}

/// What a call returned, in `lang`. Single words are not in the catalogue, where they would also
/// match the replies of servers.
fn answer(english: &str, lang: Lang) -> String {
    if let Some(error) = english.strip_prefix("error: ") {
        return lang.pick("error: ", "错误：").to_owned() + &lang.show(error);
    }

    let chinese = match english {
        "granted" => "加锁成功",
        "denied" => "被拒绝",
        "removed" => "已删除",
        "not-held" => "未持有",
        "unverified" => "结果未确认",
        _ => return lang.show(english),
    };
    lang.pick(english, chinese).to_owned()
}

/// `rows` in indented columns, wrapped at `width`. Every line ends with a line break.
pub fn text(rows: &[Row], width: usize) -> String {
    heads(rows).zip(rows).map(|(head, row)| hanging(&head, &row.text, width)).collect()
}

/// Like [`text()`], with one line for each row. A long text loses its middle, because names and
/// values are at its end.
pub fn lines(rows: &[Row], width: usize) -> String {
    let line = |(head, row): (String, &Row)| {
        let room = width.saturating_sub(display_width(&head)).max(TEXT_ROOM_MIN);
        let characters = row.text.chars();
        let excess = characters.clone().count().saturating_sub(room);
        if excess == 0 || row.class == "event" {
            return format!("{head}{}\n", row.text);
        }

        // The ellipsis takes the place of one more character.
        let start_length = room * 2 / 3;
        let start: String = characters.clone().take(start_length).collect();
        let end: String = characters.skip(start_length + excess + 1).collect();
        format!("{head}{start}…{end}\n")
    };
    heads(rows).zip(rows).map(line).collect()
}

/// The columns before the text of each row.
fn heads(rows: &[Row]) -> impl Iterator<Item = String> {
    // A column includes a gap of two spaces, unless it is empty in every row.
    let column_width = |cell: fn(&Row) -> &str| {
        let widest = rows.iter().map(|row| display_width(cell(row))).max().unwrap_or(0);
        if widest == 0 { 0 } else { widest + 2 }
    };
    let time = column_width(|row| &row.time);
    let client = column_width(|row| &row.client);
    let server = column_width(|row| &row.server);
    let mark = column_width(|row| row.mark);

    let gap = |text: &str, width: usize| " ".repeat(width - display_width(text));
    rows.iter().map(move |row| {
        let head = [
            ["  ", &gap(&row.time, time), &row.time, "  "].concat(),
            row.client.clone() + &gap(&row.client, client),
            row.server.clone() + &gap(&row.server, server),
            gap(row.mark, mark - 2) + row.mark,
        ];
        head.concat() + " "
    })
}
