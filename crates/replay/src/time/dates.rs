//! Times that are written as a date, a time of day and a zone.
//!
//! One tolerant grammar covers ISO 8601, SQL, spreadsheets and access logs. Trying a list of formats
//! on each row would be several times slower, and could not tell that a date is ambiguous.

use std::borrow::Cow;

use chrono::{Month, Weekday};
use history::arrivals::query::DateOrder;
use itertools::Itertools as _;

use crate::rows::digest;
use crate::time::stamp::{DAY, Flaw, HOUR, MINUTE, SECOND, Stamp, midnight};

pub(crate) const ORDERS: [DateOrder; 3] =
    [DateOrder::DayFirst, DateOrder::MonthFirst, DateOrder::YearFirst];
/// The names of zones, and the regions of those like `Asia/Shanghai`. Any other word after a time is
/// something else, such as its level.
const ZONES: &str = "ACDT ACST ADT AEDT AEST AKDT AKST ART AST AWST BRT BST CAT CDT CEST CET CLT \
    COT CST EAT EDT EEST EET EST GST HKT HST ICT IDT IRST IST JST KST MDT MESZ MEZ MSK MST MYT NDT \
    NPT NST NZDT NZST PDT PET PHT PKT PST SAST SGT TRT WAT WEST WET WIB WIT WITA Africa America \
    Antarctica Asia Atlantic Australia Canada Europe Indian Pacific US";
const SEPARATORS: &[u8] = b"-/., ";
/// Two digits below this are a year of this century.
const CENTURY_PIVOT: i64 = 70;

#[derive(Clone, Copy)]
enum Date {
    /// Its midnight.
    Known(i64),
    /// Numbers that do not start with a full year.
    Unordered([i64; 3]),
}

pub(super) fn parse(text: &[u8], order: Option<DateOrder>) -> Result<Stamp, Flaw> {
    let text = in_ascii(text);
    let (date, stamp) = Text(&text).date_and_time().ok_or(Flaw::Unreadable)?;
    Ok(Stamp { local: date.start(order)? + stamp.local, ..stamp })
}

/// Reads a time without a date or a zone, such as `9:03 PM`, as the time since midnight.
pub(crate) fn time_of_day(text: &[u8]) -> Option<i64> {
    let ascii = in_ascii(text);
    let mut text = Text(&ascii);
    let clock = text.clock()?;
    (text.0.is_empty() && ascii.contains(&b':')).then_some(clock.local)
}

/// `text` with Chinese units, full-width characters and special spaces in their ASCII forms.
fn in_ascii(text: &[u8]) -> Cow<'_, [u8]> {
    if text.is_ascii() {
        return text.into();
    }

    let text = String::from_utf8_lossy(text).replace("上午", " AM ").replace("下午", " PM ");
    let ascii = text.chars().map(|sign| match sign {
        '年' | '月' | '\u{2212}' => b'-',
        '时' | '時' | '点' | '分' => b':',
        '日' | '号' | '秒' => b' ',
        '！'..='～' => u8::try_from(u32::from(sign) - 0xfee0).unwrap_or(b'?'),
        _ if sign.is_whitespace() => b' ',
        _ => u8::try_from(sign).unwrap_or(b'?'),
    });
    ascii.collect()
}

impl Date {
    fn start(self, order: Option<DateOrder>) -> Result<i64, Flaw> {
        let [first, second, third] = match self {
            Self::Known(start) => return Ok(start),
            Self::Unordered(parts) => parts,
        };
        let in_order = |order| match order {
            DateOrder::DayFirst => midnight(full_year(third), second, first),
            DateOrder::MonthFirst => midnight(full_year(third), first, second),
            DateOrder::YearFirst => midnight(full_year(first), second, third),
        };
        if let Some(start) = order.and_then(in_order) {
            return Ok(start);
        }

        match ORDERS.into_iter().filter_map(in_order).dedup().at_most_one() {
            Ok(None) => Err(Flaw::Unreadable),
            _ if order.is_some() => Err(Flaw::OtherOrder),
            Ok(Some(start)) => Ok(start),
            Err(_) => Err(Flaw::Ambiguous),
        }
    }
}

const fn full_year(year: i64) -> i64 {
    match year {
        ..CENTURY_PIVOT => 2000 + year,
        CENTURY_PIVOT..100 => 1900 + year,
        _ => year,
    }
}

/// The text that is not read yet.
#[derive(Clone, Copy)]
struct Text<'a>(&'a [u8]);

impl<'a> Text<'a> {
    /// The date, and the rest as a stamp on 1 January 1970.
    fn date_and_time(mut self) -> Option<(Date, Stamp)> {
        self.skip(b" [");
        self.attempt(|text| text.name()?.parse::<Weekday>().ok());
        self.skip(b" ,");

        if let Some(found) = self.attempt(Self::compact).or_else(|| self.attempt(Self::year_last)) {
            return Some(found);
        }
        let date = self.date()?;
        self.skip(b" ,Tt:_-@");
        if self.0.is_empty() {
            return Some((date, Stamp::new(0, DAY)));
        }

        let clock = self.clock()?;
        Some((date, self.zone_and_end(clock)?))
    }

    fn date(&mut self) -> Option<Date> {
        if let Some(month) = self.attempt(Self::month) {
            let day = self.number_after(SEPARATORS, 2)?;
            self.attempt(Self::ordinal);
            let year = full_year(self.last_of_date()?);
            return Some(Date::Known(midnight(year, month, day)?));
        }

        let first = self.number_after(b"", 4)?;
        self.skip(SEPARATORS);
        let name = self.attempt(Self::month);
        let second = name.or_else(|| self.number_after(b"", 2))?;
        let third = self.last_of_date()?;
        self.skip(b".");

        Some(match name {
            _ if first >= 100 => Date::Known(midnight(first, second, third)?),
            Some(month) => Date::Known(midnight(full_year(third), month, first)?),
            None => Date::Unordered([first, second, third]),
        })
    }

    /// Reads the ending of `1st`.
    fn ordinal(&mut self) -> Option<()> {
        matches!(self.take_while(u8::is_ascii_alphabetic), b"st" | b"nd" | b"rd" | b"th")
            .then_some(())
    }

    /// Reads the third number of a date. In `Nov 11 20:00:05`, which has no year, that is an hour.
    fn last_of_date(&mut self) -> Option<i64> {
        let follows_space = self.take_while(|byte| SEPARATORS.contains(byte)).ends_with(b" ");
        let number = self.number_after(b"", 4)?;
        (!follows_space || number >= 100 || !self.0.starts_with(b":")).then_some(number)
    }

    /// Reads `20240105090307` or `20240105T090307.5Z`.
    fn compact(&mut self) -> Option<(Date, Stamp)> {
        let date = Date::Known(midnight(self.fixed(4)?, self.fixed(2)?, self.fixed(2)?)?);
        self.skip(b"T _-");
        if let Some(clock) = self.attempt(Self::clock) {
            return Some((date, self.zone_and_end(clock)?));
        }

        let hour = self.fixed(2).filter(|hour| *hour < 24)?;
        let minute = self.fixed(2).filter(|minute| *minute < 60)?;
        let mut clock = Stamp::new(hour * HOUR + minute * MINUTE, MINUTE);
        if let Some(second) = self.fixed(2) {
            self.skip(b".,");
            self.add_seconds(second, &mut clock)?;
        }
        Some((date, self.zone_and_end(clock)?))
    }

    /// Reads `Jan 5 09:03:07 CST 2024`, as `date` and Java write it.
    fn year_last(&mut self) -> Option<(Date, Stamp)> {
        let month = self.attempt(Self::month)?;
        let day = self.number_after(b" ", 2)?;
        let clock = self.clock()?;

        let (zone, year) = self.0.split_at(self.0.len().checked_sub(4)?);
        let date = Date::Known(midnight(Text(year).fixed(4)?, month, day)?);
        Some((date, Text(zone).zone_and_end(clock)?))
    }

    fn clock(&mut self) -> Option<Stamp> {
        let leading = self.attempt(Self::is_afternoon);
        let hour = self.number_after(b" ", 2)?;
        self.one_of(b":.")?;
        let minute = self.number_after(b"", 2).filter(|minute| *minute < 60)?;

        let mut clock = Stamp::new(minute * MINUTE, MINUTE);
        if self.one_of(b":.").is_some()
            && let Some(second) = self.number_after(b"", 2)
        {
            self.one_of(b".,:");
            self.add_seconds(second, &mut clock)?;
        }

        let hour = match leading.or_else(|| self.attempt(Self::is_afternoon)) {
            Some(true) if hour < 12 => hour + 12,
            Some(false) if hour == 12 => 0,
            _ => hour,
        };
        clock.local += hour * HOUR;
        self.skip(b" ");
        (clock.local <= DAY).then_some(clock)
    }

    /// Adds `second` and the digits of its fraction, which come next.
    fn add_seconds(&mut self, second: i64, clock: &mut Stamp) -> Option<()> {
        clock.local += second * SECOND;
        clock.precision = SECOND;
        for digit in self.take_while(u8::is_ascii_digit).iter().take(9) {
            clock.precision /= 10;
            clock.local += i64::from(digit - b'0') * clock.precision;
        }
        // A leap second is the sixtieth.
        (second <= 60).then_some(())
    }

    fn is_afternoon(&mut self) -> Option<bool> {
        self.skip(b" ");
        let half = self.one_of(b"aApP")?;
        self.skip(b". ");
        self.one_of(b"mM")?;
        self.skip(b".");
        let is_word = self.0.first().is_none_or(|next| !next.is_ascii_alphabetic());
        is_word.then_some(half.eq_ignore_ascii_case(&b'p'))
    }

    /// Reads the rest of the text. The name of a zone other than UTC gives no offset, because
    /// names such as CST have several meanings.
    fn zone_and_end(&mut self, clock: Stamp) -> Option<Stamp> {
        let name = self.take_while(|it| it.is_ascii_alphabetic() || b"/_".contains(it));
        let is_utc = matches!(name, b"Z" | b"z" | b"UTC" | b"GMT" | b"Etc/UTC");
        let mut offset = is_utc.then_some(0);

        self.skip(b" ");
        if let Some(sign) = self.one_of(b"+-") {
            let hours = self.fixed(2).or_else(|| self.fixed(1)).filter(|hours| *hours <= 14)?;
            self.skip(b":");
            let size = hours * HOUR + self.fixed(2).unwrap_or(0) * MINUTE;
            offset = Some(if sign == b'-' { -size } else { size });

            // Go repeats the zone by its name.
            self.skip(b" ");
            self.take_while(u8::is_ascii_uppercase);
        }

        self.skip(b" ]:");
        let is_over = matches!(self.0, [] | [b'[', .., b']'] | [b'(', .., b')']);
        let zone = (!name.is_empty() && offset.is_none()).then(|| digest(name));
        let region = name.split(|it| *it == b'/').next();
        let is_zone = || is_utc || ZONES.split(' ').any(|it| Some(it.as_bytes()) == region);
        (is_over && (name.is_empty() || is_zone())).then_some(Stamp { offset, zone, ..clock })
    }

    /// Reads with `read`, and stays in place if that fails.
    fn attempt<T>(&mut self, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        let mut text = *self;
        let found = read(&mut text)?;
        *self = text;
        Some(found)
    }

    /// Reads a word of three or more letters.
    fn name(&mut self) -> Option<&'a str> {
        let word = Some(self.take_while(u8::is_ascii_alphabetic)).filter(|word| word.len() > 2)?;
        str::from_utf8(word).ok()
    }

    /// Reads the name of a month, which may be cut as in `Sept`, and returns its number.
    fn month(&mut self) -> Option<i64> {
        let word = self.name()?;
        let month: Month = word[..3].parse().ok()?;
        let is_month = month.name().get(..word.len())?.eq_ignore_ascii_case(word);
        is_month.then(|| month.number_from_month().into())
    }

    /// Reads a number of up to `digits_max` digits, after any of the `separators`.
    fn number_after(&mut self, separators: &[u8], digits_max: usize) -> Option<i64> {
        self.skip(separators);
        let digits = self.take_while(u8::is_ascii_digit);
        (1..=digits_max).contains(&digits.len()).then(|| value_of(digits))
    }

    /// Reads exactly this many `digits`.
    fn fixed(&mut self, digits: usize) -> Option<i64> {
        let (digits, rest) = self.0.split_at_checked(digits)?;
        if !digits.iter().all(u8::is_ascii_digit) {
            return None;
        }
        self.0 = rest;
        Some(value_of(digits))
    }

    fn one_of(&mut self, signs: &[u8]) -> Option<u8> {
        let (first, rest) = self.0.split_first().filter(|(first, _)| signs.contains(first))?;
        self.0 = rest;
        Some(*first)
    }

    fn skip(&mut self, signs: &[u8]) {
        self.take_while(|byte| signs.contains(byte));
    }

    fn take_while(&mut self, test: impl Fn(&u8) -> bool) -> &'a [u8] {
        let (taken, rest) = self.0.split_at(self.0.iter().take_while(|byte| test(byte)).count());
        self.0 = rest;
        taken
    }
}

fn value_of(digits: &[u8]) -> i64 {
    digits.iter().fold(0, |value, digit| value * 10 + i64::from(digit - b'0'))
}
