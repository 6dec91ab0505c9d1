use super::*;

/// Permits the user `me`, the databases `own` and 3, and nothing else that it is asked about.
#[derive(Debug)]
struct OwnOnly;

impl Permission for OwnOnly {
    fn permits(&self, attempt: Attempt<'_>) -> bool {
        matches!(attempt, Attempt::Login("me") | Attempt::Database("own" | "3"))
    }

    fn tls_withheld(&self) {}

    fn tls_waived(&self) {}
}

fn screen(decoding: Decoding) -> Screen {
    Screen::new(decoding, Arc::new(OwnOnly)).unwrap()
}

/// Asserts that `permitted` arrives unchanged and nothing of `denied` does, however they are split.
#[track_caller]
fn assert_stops(decoding: Decoding, permitted: &[u8], denied: &[u8]) {
    for size in [1, 7, usize::MAX] {
        let mut screen = screen(decoding);
        let passed = permitted.chunks(size).flat_map(|it| screen.request(it).unwrap().to_server);
        assert_eq!(passed.collect::<Vec<_>>(), permitted);

        let mut outcomes = denied.chunks(size).map(|piece| screen.request(piece));
        let decided = outcomes.find(|outcome| *outcome != Some(Screened::default()));
        assert_eq!(decided, Some(None), "{}", denied.escape_ascii());
    }
}

fn packet(sequence: u8, payload: &[u8]) -> Vec<u8> {
    [&payload.len().to_le_bytes()[..3], &[sequence], payload].concat()
}

fn login(capabilities: u32, user: &[u8]) -> Vec<u8> {
    packet(1, &[&capabilities.to_le_bytes()[..], &[0; 28], user, b"\0\0"].concat())
}

#[test]
fn a_mysql_login_needs_permission_and_must_stay_readable() {
    assert_stops(Decoding::MySql, b"", &login(0x8208, b"root"));
    for tls_or_compression in [1 << 11, 1 << 5, 1 << 26] {
        assert_stops(Decoding::MySql, b"", &login(0x8208 | tls_or_compression, b"me"));
    }
}

#[test]
fn a_change_of_the_mysql_user_needs_permission_and_statements_do_not() {
    let permitted = [
        login(0x8200, b"me"),
        packet(3, b"\x11a password"),
        packet(0, b"\x11me\0\x02pwown\0"),
        packet(0, b"\x03DELETE FROM dev.wallets"),
        packet(255, b"a file"),
        packet(0, b"\x11that goes on"),
        packet(255, b""),
    ];
    assert_stops(Decoding::MySql, &permitted.concat(), &packet(0, b"\x11root\0\0own\0"));
}

#[test]
fn postgres_is_not_encrypted_and_its_database_defaults_to_the_user() {
    let start = |options: &[u8]| {
        [&[0, 0, 0, u8::try_from(options.len() + 9).unwrap(), 0, 3, 0, 0], options, b"\0"].concat()
    };
    for denied in [
        start(b"user\0me\0database\0dev\0"),
        start(b"user\0admin\0database\0own\0"),
        start(b"user\0me\0"),
        vec![0x16, 3, 1],
    ] {
        assert_stops(Decoding::Postgres, b"", &denied);
    }
    let permitted = [&start(b"user\0me\0database\0own\0")[..], b"Q\0\0\0\x09DO 1\0"].concat();
    assert_eq!(screen(Decoding::Postgres).request(&permitted).unwrap().to_server, permitted);

    let declined = screen(Decoding::Postgres).request(b"\0\0\0\x08\x04\xd2\x16\x2f");
    assert_eq!(declined, Some(Screened { to_server: Vec::new(), to_client: b"N".to_vec() }));
}

#[test]
fn redis_database_0_needs_permission_until_a_select_must_have_worked() {
    for permitted in [
        "AUTH pw\r\nSUBSCRIBE news\r\n",
        "SUBSCRIBE news\r\nSELECT 3\r\nUNSUBSCRIBE\r\n",
        "SELECT 3\r\nAUTH pw\r\n",
        "SELECT 3 3\r\n",
        "*2\r\n$6\r\nselect\r\n$1\r\n3\r\nMULTI\r\nDEL k\r\nEXEC\r\nRESET\r\n",
    ] {
        assert_stops(Decoding::Resp, permitted.as_bytes(), b"*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n");
    }
    // A `SELECT` in a transaction may be discarded.
    assert_stops(Decoding::Resp, b"", b"MULTI\n");
    for denied in ["SELECT 0\n", "flushall\n", "FLUSHDB\n"] {
        assert_stops(Decoding::Resp, b"SELECT 3\nMULTI\n", denied.as_bytes());
    }
}

#[test]
fn the_databases_that_a_redis_command_names_are_found() {
    for (command, expected) in [
        ("flushall,async", "*"),
        ("REPLICAOF,host,1", "*"),
        ("SWAPDB,0,1", "0 1"),
        ("MOVE,key,2", "2"),
        ("COPY,db,db,DB,3,REPLACE,db,4", "3 4"),
        ("EVAL,redis.pcall ( \"SELECT\" ..),0", "*"),
        ("FUNCTION,LOAD,REPLACE,redis.call('flushall')", "*"),
        ("EVAL,return redis.call('get' select(1)),0", ""),
        ("SET,key,redis.call('select')", ""),
    ] {
        let words: Vec<_> = command.split(',').map(str::as_bytes).collect();
        assert_eq!(redis::databases_named(&words).join(&b' '), expected.as_bytes(), "{command}");
    }
}
