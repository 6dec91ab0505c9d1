//! Reads the users of an application, and any other file that its scenario names.

use std::collections::{BTreeMap, HashSet};
use std::path::Path;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use bytesize::ByteSize;
use history::fs::regular_file;
use itertools::Itertools as _;
use plan::Plan;
use replay::encoding::decode;
use text::message::text;
use workloads::http::HttpWorkload;
use workloads::http::users::{USER, Users};

const BYTES_MAX: u64 = 64 << 20;
const SEPARATORS: [char; 3] = [',', ';', '\t'];

/// The users, by the path of their file.
#[derive(Clone, Default)]
pub struct Files {
    pub users: BTreeMap<String, Users>,
}

impl Files {
    pub fn read(plan: &Plan) -> Result<Self> {
        let mut files = Self::default();
        for cell in plan.resolved() {
            let Some((_, workload)) = cell.application() else { continue };
            let Some(path) = workload.users() else { continue };
            if !files.users.contains_key(path) {
                let users = parse(&decode(&read(path, "users", BYTES_MAX)?))
                    .with_context(|| path.to_owned())?;
                files.users.insert(path.to_owned(), users);
            }
            check_fit(&files.users[path], workload).with_context(|| path.to_owned())?;
        }
        Ok(files)
    }
}

/// Fails if there is a file at `path` with more than `limit` bytes.
pub(super) fn check_size(path: &str, limit: u64) -> Result<()> {
    let size = std::fs::metadata(path).map_or(0, |file| file.len());
    let shown = |bytes| ByteSize(bytes).display().iec();
    ensure!(
        size <= limit,
        text!("app-file-too-long", path, size = shown(size), limit = shown(limit))
    );
    Ok(())
}

/// Reads the file at `path`, which the scenario names in `option`.
pub(super) fn read(path: &str, option: &str, limit: u64) -> Result<Vec<u8>> {
    check_size(path, limit)?;
    regular_file::read(Path::new(path), limit)
        .map_err(|error| anyhow!(text!("app-file-unreadable", option, path, error)))
}

/// Splits `text` into records, with the separator that is most frequent in its first line.
fn read_records(text: &str) -> Result<Vec<csv::StringRecord>> {
    let first_line = text.split(['\r', '\n']).next().unwrap_or_default();
    // Excel reads and writes a first line such as `sep=;`.
    let declared = first_line.trim_matches('"').strip_prefix("sep=");
    let sample = declared.unwrap_or(first_line);
    let separator = SEPARATORS.into_iter().max_by_key(|sign| sample.matches(*sign).count());

    let mut reader = csv::ReaderBuilder::new()
        .delimiter(separator.map_or(b',', |sign| sign as u8))
        .has_headers(false)
        .flexible(true)
        .trim(csv::Trim::All)
        .from_reader(text.as_bytes());
    let skipped_lines = usize::from(declared.is_some());
    Ok(reader.records().skip(skipped_lines).try_collect()?)
}

/// Parses a users file. Errors name a row and never a value, because even the first row may hold
/// the secrets of a user.
fn parse(text: &str) -> Result<Users> {
    let records = read_records(text)?;
    let mut records =
        (1..).zip(&records).filter(|(_, record)| record.iter().any(|cell| !cell.is_empty()));

    let header = records.next().into_iter().flat_map(|(_, names)| names);
    let name = |name: &str| {
        if name.eq_ignore_ascii_case(USER) { USER.to_owned() } else { name.to_owned() }
    };
    let mut users = Users { columns: header.map(name).collect(), ..Users::default() };
    let Some(id) = users.columns.iter().position(|column| column == USER) else {
        bail!(text!("app-users-no-header"));
    };

    let mut seen = HashSet::new();
    for (count, record) in records {
        let mut row = record.iter().map(str::to_owned).collect_vec();
        let fits = row.iter().skip(users.columns.len()).all(String::is_empty);
        row.resize(users.columns.len(), String::new());

        ensure!(fits && !row[id].is_empty(), text!("app-users-bad-row", count));
        ensure!(!is_rounded(&row[id]), text!("app-users-rounded", count));
        ensure!(seen.insert(row[id].clone()), text!("app-users-repeated", count));
        users.rows.push(row);
    }
    Ok(users)
}

/// Whether a spreadsheet has turned a long id into a number such as `1.38E+10`.
fn is_rounded(id: &str) -> bool {
    id.contains("E+") && id.replace(',', ".").parse::<f64>().is_ok()
}

/// Checks that `users` have what `workload` needs.
fn check_fit(users: &Users, workload: &HttpWorkload) -> Result<()> {
    for name in workload.columns() {
        let column = users.column(name).with_context(|| text!("app-users-no-column", name))?;
        for (count, row) in (1_usize..).zip(&users.rows) {
            if row[column].is_empty() {
                bail!(text!("app-users-empty-value", name, count));
            }
            if row[column].contains(char::is_control) {
                bail!(text!("app-users-control-character", name, count));
            }
        }
    }

    let count = users.rows.len();
    let count_buyers = workload.terms.users();
    ensure!(count >= count_buyers as usize, text!("app-users-too-few", count, count_buyers));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_users_file_is_read_however_it_was_saved() {
        let utf16 =
            "\u{feff}user\ttoken\r\n张三\ta,b\r\n".encode_utf16().flat_map(u16::to_le_bytes);
        let files = [
            "user,token\n张三,\"a,b\"".as_bytes().to_vec(),
            "\u{feff}User;token\r\n 张三 ;a,b;\r\n;\r\n".as_bytes().to_vec(),
            "sep=;\ruser;token\r张三;a,b\r".as_bytes().to_vec(),
            encoding_rs::GB18030.encode("user,token\r\n张三,\"a,b\"\r\n").0.to_vec(),
            utf16.collect(),
        ];
        for file in files {
            let Users { columns, rows, .. } = parse(&decode(&file)).unwrap();
            assert_eq!([columns, rows.concat()], [["user", "token"], ["张三", "a,b"]]);
        }
    }

    #[test]
    fn errors_name_the_row_and_no_value() {
        for (file, expected) in [
            ("1,s3cret\n2,s3cret", "header"),
            ("user,token\n1,a\n2,s3cret,x", "row 3"),
            ("user,token\n1,s3cret\n1,b", "row 3"),
            ("user,token\n1.38E+10,s3cret", "row 2"),
        ] {
            let error = parse(file).unwrap_err().to_string();
            assert!(error.contains(expected) && !error.contains("s3cret"), "{error}");
        }
    }
}
