//! Reads the addresses and options of the JDBC driver, and the `name=value` form of libpq and Go.

use strategies::net::address::{ServerAddress, encode};
use strategies::net::protocol::POSTGRES;
use strategies::net::tls;
use strategies::postgres::connection::config;

use crate::backends::connection_string::{ConnectionString, NEEDS_PEM, Setting, UNSUPPORTED};
use crate::backends::url_rules::{Rejection, Translation, option_name};

/// Options that cannot change which server is reached, how it is trusted, or how it locks:
/// encodings, time zones, type conversions, caches, timeouts, pools and logging. The last few are
/// MySQL's, which the JDBC driver ignores too.
const CLIENT_ONLY: &str = "
    charSet clientEncoding allowEncodingChanges timezone stringtype binaryTransfer
    binaryTransferEnable binaryTransferDisable unknownLength disableColumnSanitiser
    escapeSyntaxCallMode assumeMinServerVersion reWriteBatchedInserts prepareThreshold
    preparedStatementCacheQueries preparedStatementCacheSizeMiB preferQueryMode
    databaseMetadataCacheFields databaseMetadataCacheFieldsMiB defaultRowFetchSize adaptiveFetch
    maxResultBuffer readOnlyMode statementCacheCapacity defaultQueryExecMode binaryParameters
    socketTimeout loginTimeout cancelSignalTimeout sslResponseTimeout tcpKeepAlive tcpNoDelay
    sendBufferSize receiveBufferSize hostRecheckSeconds poolMaxConns poolMinConns
    poolMaxConnLifetime poolMaxConnIdleTime poolHealthCheckPeriod pgbouncer
    loggerLevel loggerFile logLevel logServerErrorDetail logUnclosedConnections
    useUnicode characterEncoding serverTimezone zeroDateTimeBehavior autoReconnect
    allowMultiQueries rewriteBatchedStatements allowPublicKeyRetrieval";

/// The JDBC names of options that lockbench's client has too.
const RENAMED: [(&str, &str); 4] = [
    ("application_name", "ApplicationName"),
    ("connect_timeout", "connectTimeout"),
    ("channel_binding", "channelBinding"),
    ("sslnegotiation", "sslNegotiation"),
];

/// The values of `sslmode`, weakest first. TLS is used from `require` on.
const MODES: [&str; 6] = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"];
const DISABLE: usize = 0;
const PREFER: usize = 2;
const REQUIRE: usize = 3;
const VERIFY_FULL: usize = 5;

/// The options that several settings contribute to.
#[derive(Default)]
struct Combined {
    /// The index in `MODES` of `sslmode`.
    mode: Option<usize>,
    /// `ssl`, which stands for `verify-full` unless `sslmode` asks for TLS too.
    ssl: Option<bool>,
    accepts_any_certificate: bool,
    /// The server's command-line `options`.
    arguments: Vec<String>,
}

pub(super) fn translate(text: &str, has_tls_block: bool) -> Result<Translation, Rejection> {
    let keywords = from_keywords(text)?;
    let url = keywords.as_deref().unwrap_or(text);
    let (mut address, settings) = ConnectionString::read(url, &POSTGRES)?;
    let is_foreign = address.is_jdbc || keywords.is_some();

    let mut combined = Combined::default();
    for setting in &settings {
        if setting.is(CLIENT_ONLY) {
            address.ignore(setting);
        } else if !(is_foreign && address.take_login(setting)) {
            combined.read(setting, &mut address);
        }
    }
    if !combined.arguments.is_empty() {
        address.set("options", &combined.arguments.join(" "));
    }

    let mode = match combined.ssl {
        Some(true) => combined.mode.filter(|mode| *mode >= REQUIRE).or(Some(VERIFY_FULL)),
        Some(false) => combined.mode.or(Some(DISABLE)),
        None => combined.mode,
    };
    match mode {
        _ if has_tls_block => {}
        None if address.is_jdbc => address.lose_tls(),
        Some(PREFER) => address.lose_tls(),
        Some(REQUIRE) if is_foreign => address.note_stricter_tls(),
        Some(REQUIRE..) if combined.accepts_any_certificate => address.note_stricter_tls(),
        _ => {}
    }

    if let Some(mode) = mode {
        address.set("sslmode", MODES[mode]);
    }
    address.finish()
}

impl Combined {
    /// Records, applies, ignores or rejects one `setting`.
    fn read(&mut self, setting: &Setting, address: &mut ConnectionString) {
        let value = &setting.value;
        let lower = setting.value.to_lowercase();
        match (&*setting.key, &*lower) {
            ("sslmode", _) => match MODES.iter().position(|mode| *mode == lower) {
                Some(mode) => self.mode = self.mode.max(Some(mode)),
                None => address.reject(setting, "write disable, verify-ca or verify-full"),
            },
            ("ssl", "") => self.ssl = Some(true),
            ("ssl" | "usessl", _) => match setting.flag() {
                Some(on) => self.ssl = self.ssl.max(Some(on)),
                None => address.reject(setting, "write true or false"),
            },
            ("sslfactory", "org.postgresql.ssl.nonvalidatingfactory") => {
                self.accepts_any_certificate = true;
            }
            (
                "sslfactory",
                "org.postgresql.ssl.libpqfactory" | "org.postgresql.ssl.defaultjavasslfactory",
            )
            | ("gssencmode", "disable" | "allow" | "prefer")
            | ("readonly" | "loadbalancehosts", "false")
            | ("autosave", "never")
            | ("targetservertype", "any") => address.ignore(setting),
            ("sslfactory" | "sslfactoryarg" | "sslpassword", _) => {
                address.reject(setting, NEEDS_PEM);
            }
            ("targetservertype", "primary" | "master") => {
                // With one host, the preflight check rejects a standby.
                if address.servers.contains(',') {
                    address.set("target_session_attrs", "read-write");
                }
            }
            ("options", _) => self.arguments.push(value.clone()),
            ("currentschema" | "searchpath", _) => {
                let path = value.replace('\\', r"\\").replace(' ', r"\ ");
                self.arguments.push(format!("-c search_path={path}"));
            }
            _ => {
                let renamed = RENAMED.iter().find(|(_, other)| setting.is(other));
                let name = renamed.map(|(name, _)| *name).or_else(|| option_name(&setting.pair));
                match name.filter(|name| is_native(name, value)) {
                    Some(name) => address.set(name, value),
                    None => address.reject(setting, UNSUPPORTED),
                }
            }
        }
    }
}

/// Whether lockbench's client accepts this option.
fn is_native(name: &str, value: &str) -> bool {
    tls::OPTIONS.iter().any(|(_, option)| *option == name)
        || config(&ServerAddress::new("postgres://").with_option(name, Some(value))).is_ok()
}

/// The URL for `host=db user=app dbname=shop`; `None` for any other form.
fn from_keywords(text: &str) -> Result<Option<String>, Rejection> {
    if option_name(text).is_none() {
        return Ok(None);
    }
    let malformed = || {
        Rejection::new(
            "the connection string is malformed",
            "write name=value name=value, with single quotes around a value that has a space",
        )
    };

    let mut database = String::new();
    let mut options = Vec::new();
    // Only single quotes have a meaning, so double quotes are hidden from `shlex` as NUL bytes.
    for word in shlex::split(&text.replace('"', "\0")).ok_or_else(malformed)? {
        let name = option_name(&word).ok_or_else(malformed)?;
        let value = encode(&word[name.len() + 1..].replace('\0', "\""));
        if name == "dbname" {
            database = value.replace("%5F", "_").replace("%2D", "-");
        } else {
            options.push(format!("{name}={value}"));
        }
    }
    Ok(Some(format!("postgres:///{database}?{}", options.join("&"))))
}
