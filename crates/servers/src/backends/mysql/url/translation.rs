//! Reads the addresses and options of Connector/J, MariaDB Connector/J and Go's `go-sql-driver`.

use strategies::net::address::encode;
use strategies::net::protocol::MYSQL;
use text::message::text;

use crate::backends::connection_string::{ConnectionString, NEEDS_PEM, Setting, UNSUPPORTED};
use crate::backends::url_rules::{Rejection, Translation, is_jdbc, split_scheme};

const INSECURE: &str = "#insecure";

/// Options that cannot change which server is reached, how it is trusted, or how it locks:
/// encodings, time zones, type conversions, caches, timeouts, pools, logging and login methods.
const CLIENT_ONLY: &str = "
    useUnicode characterEncoding characterSetResults connectionCollation charset collation
    passwordCharacterEncoding detectCustomCollations
    serverTimezone serverZoneId connectionTimeZone forceConnectionTimeZoneToSession timezone loc
    useTimezone useLegacyDatetimeCode useJDBCCompliantTimezoneShift useSSPSCompatibleTimezoneShift
    preserveInstants noDatetimeStringSync zeroDateTimeBehavior sendFractionalSeconds parseTime
    timeTruncate useFastDateParsing treatUtilDateAsTimestamp yearIsDateType
    tinyInt1isBit transformedBitIsBoolean jdbcCompliantTruncation emptyStringsConvertToZero
    blobsAreStrings functionsNeverReturnBlobs autoDeserialize columnsWithAlias
    useAffectedRows clientFoundRows allowMultiQueries multiStatements interpolateParams
    rewriteBatchedStatements continueBatchOnError useBulkStmts useBatchMultiSend usePipelineAuth
    useServerPrepStmts cachePrepStmts prepStmtCacheSize prepStmtCacheSqlLimit cacheCallableStmts
    callableStmtCacheSize emulateUnsupportedPstmts cacheResultSetMetadata cacheServerConfiguration
    useLocalSessionState useLocalTransactionState elideSetAutoCommits alwaysSendSetIsolation
    maintainTimeStats useConfigs useCursorFetch defaultFetchSize netTimeoutForStreamingResults
    useReadAheadInput useUnbufferedInput maxAllowedPacket useCompression compress
    nullCatalogMeansCurrent nullDatabaseMeansCurrent nullNamePatternMatchesAll databaseTerm
    useInformationSchema useOldAliasMetadataBehavior useMysqlMetadata remarks remarksReporting
    generateSimpleParameterMetadata noAccessToProcedureBodies pinGlobalTxToPhysicalConnection
    createDatabaseIfNotExist allowLoadLocalInfile allowUrlInLocalInfile allowLocalInfile allowAllFiles
    connectTimeout socketTimeout timeout readTimeout writeTimeout enableQueryTimeouts
    tcpKeepAlive tcpNoDelay tcpRcvBuf tcpSndBuf checkConnLiveness rejectReadOnly
    autoReconnect autoReconnectForPools maxReconnects initialTimeout failOverReadOnly
    retriesAllDown secondsBeforeRetryMaster secondsBeforeRetrySource queriesBeforeRetryMaster
    queriesBeforeRetrySource loadBalanceStrategy readOnlyPropagatesToServer
    pool poolName minPoolSize maxPoolSize maxIdleTime
    logger profileSQL logSlowQueries slowQueryThresholdMillis maxQuerySizeToLog
    dumpQueriesOnException useUsageAdvisor queryInterceptors statementInterceptors
    exceptionInterceptors connectionAttributes sendConnectionAttributes permitMysqlScheme
    disableMariaDbDriver
    allowPublicKeyRetrieval allowNativePasswords allowOldPasswords allowCleartextPasswords
    allowFallbackToPlaintext disableSslHostnameVerification
    trustCertificateKeyStoreType trustCertificateKeyStorePassword trustStoreType trustStorePassword
    clientCertificateKeyStoreType clientCertificateKeyStorePassword keyStoreType keyStorePassword";

/// The options that name a PEM file or the certificate's host, under lockbench's name for each.
const FILES: [(&str, &str); 4] = [
    ("sslrootcert", "sslRootCert sslCa serverSslCert"),
    ("sslcert", "sslCert"),
    ("sslkey", "sslKey"),
    ("sslservername", "sslServerName"),
];

/// The options that name a Java key store.
const KEY_STORES: &str =
    "trustStore keyStore trustCertificateKeyStoreUrl clientCertificateKeyStoreUrl";

/// How much protection an address asks for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    Off,
    /// TLS with any certificate.
    Encrypted,
    /// A trusted certificate for any host.
    Trusted,
    /// A trusted certificate for this host.
    Verified,
}

/// The TLS options of an address. Where they disagree, the strictest applies.
#[derive(Default)]
struct Tls {
    mode: Option<Level>,
    /// `useSSL` and `requireSSL`, which leave the level to `verification`.
    enabled: Option<bool>,
    verification: Option<Level>,
    files: Vec<(&'static str, Setting)>,
    /// Certificates that only the other client can load.
    foreign_files: Vec<Setting>,
    versions: Vec<Setting>,
}

pub(super) fn translate(text: &str, has_tls_block: bool) -> Result<Translation, Rejection> {
    let url = text.strip_suffix(INSECURE).unwrap_or(text);
    let mut is_insecure = url != text;
    let dsn = if is_jdbc(url) { None } else { from_go(url)? };
    let (mut address, settings) = ConnectionString::read(dsn.as_deref().unwrap_or(url), &MYSQL)?;

    let mut tls = Tls::default();
    for setting in settings {
        if setting.is(CLIENT_ONLY) {
            address.ignore(&setting);
        } else if !address.take_login(&setting) {
            tls.read(setting, &mut address);
        }
    }

    let asked = tls.level(&address);
    let has_ca = tls.files.iter().any(|(name, _)| *name == FILES[0].0);
    match asked {
        _ if has_tls_block || is_insecure => {}
        None if address.is_jdbc => address.lose_tls(),
        Some(Level::Encrypted) if !has_ca => {
            address.note(text!("address-tls-unverified", name = MYSQL.product));
            is_insecure = true;
        }
        Some(Level::Encrypted | Level::Trusted) => address.note_stricter_tls(),
        _ => {}
    }

    tls.apply(&mut address, asked > Some(Level::Off), has_tls_block);
    let mut translation = address.finish()?;
    if is_insecure {
        translation.url.push_str(INSECURE);
    }
    Ok(translation)
}

impl Tls {
    /// Records `setting`, or rejects it if it is no TLS option or has an unknown value.
    fn read(&mut self, setting: Setting, address: &mut ConnectionString) {
        if let Some((name, _)) = FILES.iter().find(|(_, names)| setting.is(names)) {
            let is_path =
                !["classpath:", "-----"].iter().any(|form| setting.value.starts_with(form));
            if is_path {
                self.files.push((name, setting));
            } else {
                self.foreign_files.push(setting);
            }
            return;
        }

        match (&*setting.key, setting.flag()) {
            ("sslmode", _) => match mode(&setting) {
                Some(level) => self.mode = self.mode.max(Some(level)),
                None => address.reject(&setting, "write DISABLED, REQUIRED or VERIFY_IDENTITY"),
            },
            ("tls" | "ssl", Some(on)) => {
                self.mode = self.mode.max(Some(if on { Level::Verified } else { Level::Off }));
            }
            ("tls", None) if ["skip-verify", "preferred"].contains(&&*setting.value) => {
                self.mode = self.mode.max(Some(Level::Encrypted));
            }
            // Go's `tls` may name a configuration that the program registers.
            _ if setting.is(KEY_STORES) || setting.is("tls") => {
                self.foreign_files.push(setting);
            }
            ("usessl", Some(on)) | ("requiressl", Some(on @ true)) => {
                self.enabled = self.enabled.max(Some(on));
            }
            ("verifyservercertificate", Some(true)) => self.verification = Some(Level::Trusted),
            ("verifyservercertificate", Some(false)) | ("trustservercertificate", Some(true)) => {
                self.verification = self.verification.max(Some(Level::Encrypted));
            }
            ("requiressl" | "trustservercertificate", Some(false)) => {}
            ("ssl" | "usessl" | "requiressl" | "verifyservercertificate", None) => {
                address.reject(&setting, "write true or false");
            }
            ("tlsversions" | "enabledtlsprotocols" | "enabledsslprotocolsuites", _) => {
                self.versions.push(setting);
            }
            _ => address.reject(&setting, UNSUPPORTED),
        }
    }

    /// `None` if the address says nothing about TLS.
    fn level(&self, address: &ConnectionString) -> Option<Level> {
        // With `useSSL` alone, only MariaDB's driver verifies the certificate.
        let verifies = self.mode.is_none() && !address.scheme.starts_with(MYSQL.scheme());
        let default = if verifies { Level::Verified } else { Level::Encrypted };
        let by_flags = match self.enabled {
            Some(true) => Some(self.verification.unwrap_or(default)),
            Some(false) => Some(Level::Off),
            None => self.verification.filter(|level| *level > Level::Encrypted),
        };
        let has_files = !self.files.is_empty() || !self.foreign_files.is_empty();
        self.mode.max(by_flags).or(has_files.then_some(Level::Verified))
    }

    /// Writes the TLS options into `address`, and ignores or rejects those that cannot apply.
    /// `is_asked` says whether the address itself asks for TLS.
    fn apply(self, address: &mut ConnectionString, is_asked: bool, has_tls_block: bool) {
        let is_on = is_asked || has_tls_block;
        if is_on {
            address.set("sslmode", "verify-full");
        }

        for (name, setting) in &self.files {
            if is_on { address.set(name, &setting.value) } else { address.ignore(setting) }
        }

        for setting in &self.foreign_files {
            if is_asked && !has_tls_block {
                address.reject(setting, NEEDS_PEM);
            } else {
                address.ignore(setting);
            }
        }

        for setting in &self.versions {
            if is_on && !setting.value.contains("1.2") {
                address.reject(setting, "remove this; lockbench negotiates TLS 1.2 or 1.3");
            } else {
                address.ignore(setting);
            }
        }
    }
}

/// The level of an `sslmode`. Lockbench's own `require` verifies the certificate, and MySQL's
/// `REQUIRED` does not. No connection falls back from TLS, so `PREFERRED` requires it.
fn mode(setting: &Setting) -> Option<Level> {
    Some(match &*setting.value.to_lowercase().replace('_', "-") {
        "disable" | "disabled" => Level::Off,
        "prefer" | "preferred" | "required" | "trust" => Level::Encrypted,
        "verify-ca" => Level::Trusted,
        "require" | "verify-full" | "verify-identity" => Level::Verified,
        _ => return None,
    })
}

/// The URL for `user:password@tcp(host:port)/database?options`; `None` for any other form.
fn from_go(text: &str) -> Result<Option<String>, Rejection> {
    let (scheme, dsn) = split_scheme(text);

    // A password may contain `@`, so try each possible end of the login, from the last one.
    let mut starts = dsn.rmatch_indices('@').map(|(at, _)| at + 1).chain([0]);
    let parts = starts.find_map(|start| {
        let (network, rest) = dsn[start..].split_once('(')?;
        let (server, rest) = rest.split_once(')')?;
        let is_dsn = network.chars().all(|sign| sign.is_ascii_alphanumeric())
            && (rest.is_empty() || rest.starts_with(['/', '?']))
            && !format!("{server}{}", rest.split('?').next()?).contains('@');
        is_dsn.then_some((&dsn[..start], network, server, rest))
    });

    let Some((login, network, server, rest)) = parts else { return Ok(None) };
    if !["", "tcp", "tcp4", "tcp6"].contains(&network) {
        return Err(Rejection::new(
            "lockbench reaches MySQL only over TCP",
            "write user:password@tcp(host:3306)/database",
        ));
    }

    // Go reads the login literally, but tools that put a scheme before it decode it.
    let mut login = login.to_owned();
    if scheme.is_empty()
        && let Some(credentials) = login.strip_suffix('@')
    {
        let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
        login = format!("{}:{}@", encode(user), encode(password));
    }

    let scheme = if scheme.is_empty() { "mysql://" } else { scheme };
    Ok(Some(format!("{scheme}{login}{server}{}", rest.replace('@', "%40"))))
}
