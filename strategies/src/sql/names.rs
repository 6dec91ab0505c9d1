//! The names of lockbench's tables, rows and named locks.

/// The start of the name of every table that lockbench creates.
const TABLE_PREFIX: &str = "lockbench_";

/// The longest name that `GET_LOCK` accepts.
const NAME_MAX: usize = 64;

/// The kind of table whose rows are locked by transactions.
pub const ROW_LOCKS: &str = "locks";
/// The kind of table whose rows are leases.
pub const LEASES: &str = "leases";

/// The 64-bit FNV-1a hash of `name`.
pub(crate) fn hash(name: &str) -> u64 {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    name.bytes().fold(0xcbf2_9ce4_8422_2325, step)
}

/// The table of this `kind` for the keys that start with `prefix`. A prefix contains the id of its
/// run and trial, so each trial has its own tables.
pub fn table(prefix: &str, kind: &str) -> String {
    format!("{TABLE_PREFIX}{:016x}_{kind}", hash(prefix))
}

/// The kind of the table `name`; `None` unless [`table`] could have returned that name.
pub fn kind_of_table(name: &str) -> Option<&str> {
    let (hash, kind) = name.strip_prefix(TABLE_PREFIX)?.split_once('_')?;
    let is_hash = hash.len() == 16 && hash.bytes().all(|it| it.is_ascii_hexdigit());
    (is_hash && kind.bytes().all(|it| it.is_ascii_lowercase())).then_some(kind)
}

/// `name` if it is short and can be written between quotes as it is; otherwise a name with its
/// hash. That name keeps a suffix such as `:lock:7`, by which a trace finds the statements of a
/// key.
pub fn plain(name: &str) -> String {
    let is_plain = |text: &str| {
        let allowed = |it: u8| it.is_ascii_alphanumeric() || b"-_:./".contains(&it);
        text.len() <= NAME_MAX && text.bytes().all(allowed)
    };
    if is_plain(name) {
        return name.to_owned();
    }

    let hashed = format!("lockbench:{:016x}", hash(name));
    let suffix = name.rmatch_indices(':').nth(1).map_or("", |(at, _)| &name[at..]);
    let with_suffix = format!("{hashed}{suffix}");
    if is_plain(&with_suffix) { with_suffix } else { hashed }
}

/// The table of this `kind` and the name of the row that stand for the lock `key`.
pub fn row(key: &str, kind: &str) -> (String, String) {
    let prefix = key.rsplit_once(':').map_or("", |(prefix, _)| prefix);
    (table(prefix, kind), plain(key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hash_is_fnv_1a() {
        // Test vectors of the hash: http://www.isthe.com/chongo/tech/comp/fnv/
        assert_eq!([hash(""), hash("foobar")], [0xcbf2_9ce4_8422_2325, 0x8594_4171_f739_67e8]);
    }

    #[test]
    fn text_that_would_need_escaping_is_replaced() {
        assert_eq!(plain("run:1:lock:7"), "run:1:lock:7");
        for name in ["a'; DROP TABLE b", "a\\", "锁", &"x".repeat(65), "a:b:'"] {
            assert_eq!(plain(name), format!("lockbench:{:016x}", hash(name)));
        }
        assert_eq!(plain("锁:lock:7"), format!("lockbench:{:016x}:lock:7", hash("锁:lock:7")));
    }

    #[test]
    fn only_own_tables_are_recognised() {
        assert_eq!(kind_of_table(&row("it's:7", LEASES).0), Some(LEASES));
        for name in ["orders", "lockbench_orders_old", "lockbench_0123456789abcdef_a, orders"] {
            assert_eq!(kind_of_table(name), None, "{name}");
        }
    }
}
