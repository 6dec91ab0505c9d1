//! Records the commands that a server receives, normalized so that clients can be compared.

use std::collections::BTreeSet;
use std::ops::Range;

use test_servers::RedisServer;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use crate::support::DEADLINE;

/// Ignored commands: administration and connection handshakes.
const IGNORED: [&str; 9] =
    ["PING", "INFO", "ECHO", "KEYS", "PUBSUB", "CONFIG", "HELLO", "CLIENT", "ROLE"];

/// A `MONITOR` connection to a server.
pub(crate) struct Monitor {
    server: String,
    lines: BufReader<TcpStream>,
}

/// One command, from a client connection or from a script.
#[derive(Debug, Clone)]
struct Logged {
    connection: String,
    words: Vec<String>,
}

impl Monitor {
    /// Starts monitoring.
    pub(crate) async fn start(server: &RedisServer) -> Self {
        let mut stream = TcpStream::connect(("127.0.0.1", server.port())).await.unwrap();
        stream.write_all(b"MONITOR\r\n").await.unwrap();
        let mut monitor = Self { server: server.url(), lines: BufReader::new(stream) };
        assert_eq!(monitor.line().await, "+OK");
        monitor
    }

    async fn line(&mut self) -> String {
        let mut line = String::new();
        let read = tokio::time::timeout(DEADLINE, self.lines.read_line(&mut line)).await;
        read.expect("the server says nothing more").unwrap();
        line.trim_end().to_owned()
    }

    /// The commands since the last call, by client: the first holder's, then the other's.
    pub(crate) async fn take_commands(&mut self) -> [String; 2] {
        // The marker shows where the commands sent so far end in the log.
        test_servers::ask::<String>(&self.server, &["ECHO", "enough"]);
        let mut logged = Vec::new();
        loop {
            let line = read(&self.line().await);
            if line.words == ["ECHO", "enough"] {
                break;
            }
            logged.push(line);
        }
        logged.retain(|line| !IGNORED.contains(&&*line.words[0].to_uppercase()));

        // Commands without an owner are attributed by connection. The holder sends the first.
        let first = logged.iter().find_map(owner).unwrap_or_default();
        let firsts: BTreeSet<_> = logged
            .iter()
            .enumerate()
            .filter(|(place, line)| match owner(line) {
                Some(owner) => owner == first,
                None => first.is_empty() && *place == 0,
            })
            .map(|(_, line)| line.connection.clone())
            .collect();

        // A script's commands follow the call that ran it.
        let mut texts = [String::new(), String::new()];
        let mut whose = 0;
        for line in logged {
            let script = line.connection == "lua";
            if !script {
                whose = usize::from(!firsts.contains(&line.connection));
            }
            texts[whose] += if script { "  " } else { "" };
            texts[whose] += &normalize(&line, &first);
            texts[whose].push('\n');
        }
        texts
    }
}

/// Parses a line such as `+1.2 [0 127.0.0.1:5] "SET" "a" "b"`.
fn read(line: &str) -> Logged {
    let (place, words) = line.split_once("] ").unwrap_or_else(|| panic!("not a command: {line}"));
    let connection = place.rsplit(' ').next().unwrap().to_owned();
    // Strip only the outermost quotes: an argument may be empty, or end with a quote.
    let words = words.strip_prefix('"').and_then(|words| words.strip_suffix('"')).unwrap_or(words);
    let words = words.split("\" \"").map(str::to_owned).collect();
    Logged { connection, words }
}

/// The owner among the arguments of a script call: a UUID, usually with a thread id.
fn owner(line: &Logged) -> Option<String> {
    let called = line.words[0].eq_ignore_ascii_case("EVALSHA");
    let named =
        |word: &String| named(word).filter(|owner| owner.start == 0).map(|o| word[o].to_owned());
    called.then(|| line.words.iter().find_map(named))?
}

/// The range of an owner value within `word`.
fn named(word: &str) -> Option<Range<usize>> {
    let uuid = |start: &usize| {
        let letters = word.as_bytes()[*start..*start + 36].iter().enumerate();
        letters.into_iter().all(|(place, letter)| match place {
            8 | 13 | 18 | 23 => *letter == b'-',
            _ => letter.is_ascii_hexdigit(),
        })
    };
    let start = (0..=word.len().checked_sub(36)?).find(uuid)?;
    let rest = word[start + 36..].strip_prefix(':').unwrap_or_default();
    // Without a thread id, the owner is a whole process.
    let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
    Some(start..start + 36 + if digits > 0 { 1 + digits } else { 0 })
}

/// Formats a command, with placeholders for the values that vary between calls.
fn normalize(line: &Logged, first: &str) -> String {
    let words: Vec<String> = line.words.iter().map(|word| normalize_word(word, first)).collect();
    match &*words[0] {
        "SCRIPT" => "SCRIPT LOAD".to_owned(),
        "EVAL" => format!("EVAL SCRIPT {}", words[2..].join(" ")),
        _ => words.join(" "),
    }
}

fn normalize_word(word: &str, first: &str) -> String {
    if word.is_empty() {
        return "\"\"".to_owned();
    }
    let hexadecimal = |text: &str| text.bytes().all(|byte| byte.is_ascii_hexdigit());
    if let Some((_, last)) = word.rsplit_once(':')
        && (word.len() > 40 && last.len() == 32 && hexadecimal(last))
    {
        return "LATCH".to_owned();
    }
    if let Some(owner) = named(word) {
        let whose = if word[owner.clone()] == *first { "HOLDER" } else { "OTHER" };
        let before = &word[..owner.start];
        let after = &word[owner.end..];
        return format!("{}{whose}{}", before.to_uppercase(), after.to_uppercase());
    }
    if bytes(word) == PERMIT && !word.bytes().all(|byte| byte.is_ascii_digit()) {
        return "PERMIT".to_owned();
    }
    match word.parse::<u64>() {
        Ok(NEVER) => "NEVER".to_owned(),
        _ if word.len() == 40 && hexadecimal(word) => "SHA".to_owned(),
        Ok(16_000..=20_000) => "16..20s".to_owned(),
        Ok(40_001..60_000) => "LEFT".to_owned(),
        Ok(100_001..=120_000) => "LEFT+60000".to_owned(),
        Ok(1_000_000_000_000..) => "TIME".to_owned(),
        _ => word.to_uppercase(),
    }
}

/// The length of a permit ID.
const PERMIT: usize = 16;

/// The expiry time of a permit that never expires.
const NEVER: u64 = 922_337_203_685_477;

/// The length of `word` in bytes, after decoding escapes such as `\x00` and `\n`.
fn bytes(word: &str) -> usize {
    let mut count = 0;
    let mut letters = word.bytes();
    while let Some(letter) = letters.next() {
        if letter == b'\\' && letters.next() == Some(b'x') {
            letters.nth(1);
        }
        count += 1;
    }
    count
}

#[test]
fn variable_arguments_are_normalized() {
    let owner = "9b08f860-865e-4d30-bcd2-664e2a17b472:20";
    let latch = "redisson_unlock_latch:{k}:e199d9723dbdc001e060fa2dc7830358";
    let line =
        format!("+1.2 [0 127.0.0.1:5] \"EVALSHA\" \"{}\" \"{owner}\" \"k\"", "ab".repeat(20));
    let logged = read(&line);
    assert_eq!((&*logged.connection, logged.words.len()), ("127.0.0.1:5", 4));
    assert_eq!(normalize(&logged, owner), "EVALSHA SHA HOLDER K");
    assert_eq!(normalize_word(latch, owner), "LATCH");
    assert_eq!(normalize_word("18304", owner), "16..20s");
    assert_eq!(normalize_word(&format!("a:{{k}}:{owner}"), owner), "A:{K}:HOLDER");
    assert_eq!(normalize_word(owner, "somebody"), "OTHER");
    assert_eq!(normalize_word(&format!("{{k}}:{owner}:x:1"), owner), "{K}:HOLDER:X:1");
    assert_eq!(normalize_word(&format!("{owner}:write"), owner), "HOLDER:WRITE");
    assert_eq!(normalize_word("59998", owner), "LEFT");
    assert_eq!(normalize_word(&owner[..36], &owner[..36]), "HOLDER");
    assert_eq!(
        normalize_word(r#"\xacD\xa5\xfe\xef\x10\"8\\\xae\xfe&\xda\n\xfa\xbb"#, owner),
        "PERMIT"
    );
    assert_eq!(normalize_word("Zk3hR0b8QpLm2XyT", owner), "PERMIT");
    assert_eq!(read("+1.2 [0 lua] \"get\" \"k\"").connection, "lua");
    let logged = read(r#"+1.2 [0 127.0.0.1:5] "EXPIRE" "k" "60000" """#);
    assert_eq!(normalize(&logged, owner), r#"EXPIRE K 60000 """#);
    assert_eq!(read(r#"+1.2 [0 lua] "zscore" "k" "\xac\"""#).words[2], r#"\xac\""#);
}
