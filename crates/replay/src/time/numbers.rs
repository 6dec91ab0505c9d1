//! Times that are one number. Their ranges do not overlap, so the size tells the kind.

use std::ops::Range;

use crate::time::stamp::{DAY, Flaw, MILLISECOND, SECOND, Stamp, floor};

/// The epoch seconds of the years 1990 to 2099.
const EPOCH_SECONDS: Range<i128> = 631_152_000..4_102_444_800;
/// The serial numbers that spreadsheets give to the days of the same years.
const SERIAL_DAYS: Range<i128> = 32_874..73_051;
/// The serial number of 1 January 1970.
const SERIAL_1970: i64 = 25_569;
/// The most digits that are read, so that a product with a day still fits.
const DIGITS_MAX: usize = 22;

/// The number `digits` × 10^`exponent`.
struct Decimal {
    digits: i128,
    exponent: i32,
}

impl Decimal {
    fn of(text: &[u8]) -> Option<Self> {
        let mut number = Self { digits: 0, exponent: 0 };
        let mut in_fraction = false;

        for (at, byte) in text.iter().enumerate() {
            match byte {
                b'0'..=b'9' if at < DIGITS_MAX => {
                    number.digits = number.digits * 10 + i128::from(byte - b'0');
                    number.exponent -= i32::from(in_fraction);
                }
                b'0'..=b'9' if in_fraction => {}
                b'.' | b',' if !in_fraction => in_fraction = true,
                b'e' | b'E' => {
                    let exponent: u8 = str::from_utf8(&text[at + 1..]).ok()?.parse().ok()?;
                    number.exponent += i32::from(exponent);
                    break;
                }
                _ => return None,
            }
        }
        Some(number)
    }

    /// The whole part of its product with `unit`.
    fn times(&self, unit: i64) -> Option<i128> {
        scaled(self.digits * i128::from(unit), self.exponent)
    }

    /// The value of its last digit, if it counts this `unit`.
    fn precision(&self, unit: i64) -> Option<i64> {
        scaled(unit.into(), self.exponent)?.max(1).try_into().ok()
    }
}

fn scaled(value: i128, exponent: i32) -> Option<i128> {
    let power = 10_i128.checked_pow(exponent.unsigned_abs())?;
    if exponent < 0 { Some(value / power) } else { value.checked_mul(power) }
}

/// Reads epoch seconds, milliseconds, microseconds or nanoseconds, or the days of a spreadsheet.
pub(super) fn parse(text: &[u8]) -> Result<Stamp, Flaw> {
    let number = Decimal::of(text).ok_or(Flaw::Unreadable)?;
    let stamp = epoch(&number).or_else(|| serial(&number)).ok_or(Flaw::Unreadable)?;
    if number.exponent > 0 && stamp.precision > SECOND {
        return Err(Flaw::Rounded);
    }
    Ok(stamp)
}

fn epoch(number: &Decimal) -> Option<Stamp> {
    let whole = number.times(1)?;
    let unit = [SECOND, MILLISECOND, 1_000, 1].into_iter().find(|unit| {
        let per_second = i128::from(SECOND / unit);
        (EPOCH_SECONDS.start * per_second..EPOCH_SECONDS.end * per_second).contains(&whole)
    })?;

    let local = number.times(unit)?.try_into().ok()?;
    Some(Stamp { local, offset: Some(0), zone: None, precision: number.precision(unit)? })
}

fn serial(number: &Decimal) -> Option<Stamp> {
    if !SERIAL_DAYS.contains(&number.times(1)?) {
        return None;
    }
    let exact = i64::try_from(number.times(DAY)?).ok()? - SERIAL_1970 * DAY;
    let precision = number.precision(DAY)?;

    // A second is not a finite fraction of a day, so the number only comes close to it.
    let second = floor(exact + SECOND / 2, SECOND);
    let is_second = (exact - second).abs() <= precision / 2;
    let local = if is_second { second } else { floor(exact + MILLISECOND / 2, MILLISECOND) };
    Some(Stamp::new(local, precision))
}
