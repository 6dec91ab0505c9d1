use super::stamp::{DAY, HOUR, MILLISECOND, MINUTE, SECOND};
use super::*;

/// 2024-01-05 09:03:07 UTC.
const MOMENT: i64 = 1_704_445_387 * SECOND;

fn read(text: &str, order: Option<DateOrder>) -> Result<i64, Flaw> {
    parse(text.as_bytes(), order).map(|stamp| stamp.on(None))
}

#[test]
fn every_spelling_gives_the_same_second() {
    for text in [
        "2024-01-05T09:03:07Z",
        "2024-01-05t09:03:07z",
        "2024-01-05T17:03:07+08:00",
        "2024-01-05T14:33:07+0530",
        "2024-01-04T23:03:07-10",
        "2024-01-05T10:03:07+01:00[Europe/Paris]",
        "2024-01-05 09:03:07",
        "2024-01-05 09:03:07.0000000",
        "2024-01-05 09:03:07 UTC",
        "2024-01-05 17:03:07 +0800 CST",
        "2024-01-05 09:03:07 Asia/Shanghai",
        "2024/1/5 9:03:07",
        "2024/1/5 上午9:03:07",
        "2024年1月5日 9时03分07秒",
        "2024年01月05日 09：03：07",
        "05/Jan/2024:17:03:07 +0800",
        "05-JAN-24 09.03.07.000000 AM",
        "5 January 2024 09:03:07",
        "Jan 5, 2024 @ 09:03:07.000",
        "January 5th 2024, 09:03:07.000",
        "Jan 5, 2024, 9:03:07\u{202f}a.m.",
        "Fri, 05 Jan 2024 09:03:07 GMT",
        "Fri Jan  5 09:03:07 CST 2024",
        "Fri Jan 05 2024 17:03:07 GMT+0800 (China Standard Time)",
        "20240105090307",
        "20240105T090307Z",
        "1704445387",
        "1704445387.0",
        "1704445387000",
        "1704445387000000",
        "1704445387000000000",
        "1.704445387E9",
        "45296.37716",
        "45296,3771643519",
    ] {
        assert_eq!(read(text, None), Ok(MOMENT), "{text}");
    }
}

#[test]
fn fractions_and_halves_of_the_day_keep_their_value() {
    for (text, later) in [
        ("2024-01-05 09:03:07.9799600", 979_960_000),
        ("2024-01-05 09:03:07,25", 250 * MILLISECOND),
        ("2024-01-05 09:03:07.123456789012", 123_456_789),
        ("1704445387.000001", 1_000),
        ("1704445387250", 250 * MILLISECOND),
        ("20240105090307250", 250 * MILLISECOND),
        ("45296.3771672454", 250 * MILLISECOND),
        ("2024/1/5 9:03:07 PM", 12 * HOUR),
        ("2024年1月5日 下午9:03:07", 12 * HOUR),
        ("2024/1/5 12:03:07 AM", -9 * HOUR),
        ("2024/1/5 12:03:07 pm", 3 * HOUR),
        ("2024/1/5 9:03", -7 * SECOND),
    ] {
        assert_eq!(read(text, None), Ok(MOMENT + later), "{text}");
    }
}

#[test]
fn a_stamp_knows_its_last_digit() {
    let precision = |text: &str| parse(text.as_bytes(), None).unwrap().precision;
    let texts = ["2024-01-05", "45296", "2024/1/5 9:03", "1704445387", "1704445387000"];
    assert_eq!(texts.map(precision), [DAY, DAY, MINUTE, SECOND, MILLISECOND]);
}

#[test]
fn the_order_of_day_and_month_is_never_guessed() {
    for text in ["1/5/2024 9:03:07", "05.01.2024 09:03:07", "24/01/05 09:03:07"] {
        assert_eq!(read(text, None), Err(Flaw::Ambiguous), "{text}");
    }
    assert_eq!(read("1/5/24 9:03:07", Some(DateOrder::MonthFirst)), Ok(MOMENT));
    assert_eq!(read("05.01.2024 09:03:07", Some(DateOrder::DayFirst)), Ok(MOMENT));
    assert_eq!(read("24/01/05 09:03:07", Some(DateOrder::YearFirst)), Ok(MOMENT));

    assert_eq!(read("1/1/2024 9:03:07", None), Ok(MOMENT - 4 * DAY));
    assert_eq!(read("15/1/2024 9:03:07", None), Ok(MOMENT + 10 * DAY));
    assert_eq!(read("15/1/2024 9:03:07", Some(DateOrder::MonthFirst)), Err(Flaw::OtherOrder));
}

#[test]
fn other_text_is_not_a_time() {
    for text in [
        "",
        "42",
        "13800138000",
        "09:03:07",
        "03:07.0",
        "2024-02-30 09:03:07",
        "2024-01-05 25:03:07",
        "2024-01-05 09:61",
        "2024-01-05 09:03:07 order 7",
        "9999-12-31 23:59:59",
        "10.0.0.1",
        "1e250",
        "99999999999999999999999999999999999999999",
    ] {
        assert_eq!(read(text, None), Err(Flaw::Unreadable), "{text}");
    }
    assert_eq!(["1.7E+12", "1,70445E+09"].map(|it| read(it, None)), [Err(Flaw::Rounded); 2]);
}

#[test]
fn a_shown_time_can_be_read_again() {
    assert_eq!(show(MOMENT, Some(-90 * MINUTE)), "2024-01-05 07:33:07 -01:30");
    for clock in [None, Some(0), Some(8 * HOUR), Some(-90 * MINUTE)] {
        assert_eq!(read(&show(MOMENT, clock), None), Ok(MOMENT));
    }
}

proptest::proptest! {
    #[test]
    fn no_text_gives_a_time_outside_the_accepted_years(text in "[-0-9/.,: TZE+年月APM]{0,40}") {
        let time = read(&text, Some(DateOrder::DayFirst)).unwrap_or(0);
        proptest::prop_assert!((-DAY..231 * 366 * DAY).contains(&time));
    }
}
