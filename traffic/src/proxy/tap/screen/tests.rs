use super::*;

/// Permits the databases `own` and 3, and nothing else that it is asked about.
#[derive(Debug)]
struct OwnOnly;

impl Permission for OwnOnly {
    fn permits(&self, attempt: Attempt<'_>) -> bool {
        matches!(attempt, Attempt::Database("own" | "3"))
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

fn login(capabilities: u32, rest: &[u8]) -> Vec<u8> {
    packet(1, &[&capabilities.to_le_bytes()[..], &[0; 28], b"me\0", rest].concat())
}

#[test]
fn a_mysql_login_needs_permission_in_each_layout_and_must_stay_readable() {
    for (capabilities, password) in
        [(0x208, &b"pw\0"[..]), (0x8208, b"\x02\0w"), (0x20_8208, b"\xfc\x02\0pw")]
    {
        let to = |name: &[u8]| login(capabilities, &[password, name].concat());
        assert_stops(Decoding::MySql, b"", &to(b"dev\0"));
        assert_stops(Decoding::MySql, &to(b"own\0"), &packet(0, b"\x02dev"));
    }
    for tls_or_compression in [1 << 11, 1 << 5, 1 << 26] {
        assert_stops(Decoding::MySql, b"", &login(0x8208 | tls_or_compression, b"\0own\0"));
    }
}

#[test]
fn each_mysql_command_that_names_a_database_needs_permission() {
    let permitted = [
        login(0x8200, b"\0plugin\0"),
        packet(3, b"\x02a password"),
        packet(0, b"\x02own"),
        packet(0, b"\x11me\0\x02pwown\0"),
        packet(0, b"\x03UPDATE t SET t.a = 'USE dev' WHERE t.b = 1.5"),
        packet(255, b"a file"),
        packet(0, b"\x02that goes on"),
        packet(255, b""),
    ];
    for command in [
        &b"\x02dev"[..],
        b"\x11me\0\x02pwdev\0",
        b"\x03SELECT 1; use`dev`",
        b"\x03\0\x01/*!40000 USE dev */",
        b"\x16DELETE FROM dev.wallets",
    ] {
        assert_stops(Decoding::MySql, &permitted.concat(), &packet(0, command));
    }
}

#[test]
fn a_mysql_query_of_several_packets_is_read_whole() {
    let mut first = b"\x03DO '".to_vec();
    first.resize(0xff_ffff, b'a');
    let sent = [login(0x8200, b"\0"), packet(0, &first), packet(1, b"'; USE dev")];
    assert_eq!(screen(Decoding::MySql).request(&sent.concat()), None);
}

#[test]
fn postgres_is_not_encrypted_and_its_database_defaults_to_the_user() {
    let start = |options: &[u8]| {
        [&[0, 0, 0, u8::try_from(options.len() + 9).unwrap(), 0, 3, 0, 0], options, b"\0"].concat()
    };
    for denied in [start(b"user\0own\0database\0dev\0"), start(b"user\0dev\0"), vec![0x16, 3, 1]] {
        assert_stops(Decoding::Postgres, b"", &denied);
    }
    for denied in [&b"Q\0\0\0\x14DROP DATABASE a\0"[..], b"P\0\0\0\x17\0DROP DATABASE a\0\0\0"] {
        assert_stops(Decoding::Postgres, &start(b"user\0own\0"), denied);
    }

    let declined = screen(Decoding::Postgres).request(b"\0\0\0\x08\x04\xd2\x16\x2f");
    assert_eq!(declined, Some(Screened { to_server: Vec::new(), to_client: b"N".to_vec() }));
}

#[test]
fn a_redis_database_needs_permission_when_it_is_used() {
    for permitted in [
        "AUTH pw\r\nSUBSCRIBE news\r\n",
        "*2\r\n$6\r\nselect\r\n$1\r\n3\r\nDEL k\r\nSELECT 4\r\n",
        "SELECT 3\r\nDEL k\r\nRESET\r\n",
    ] {
        assert_stops(Decoding::Resp, permitted.as_bytes(), b"*1\r\n$7\r\nFLUSHDB\r\n");
    }
    assert_stops(Decoding::Resp, b"SELECT 3\nDEL k\n", b"flushall\n");
}
