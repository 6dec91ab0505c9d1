//! The file system on which managed servers keep their data.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use servers::backends::capability::Capability;
use servers::backends::catalog::product_supports;
use servers::backends::server_info::ServerInfo;
use text::message::{Message, message};

/// The type of the file system that holds `directory`, such as `ext4`.
pub(crate) fn of(directory: &Path) -> Option<String> {
    let mounts = fs::read_to_string("/proc/self/mounts").ok()?;
    mounted(&mounts, &fs::canonicalize(directory).ok()?).map(str::to_owned)
}

/// The file system type of the deepest mount that contains `directory`. If several mounts have the
/// same path, the last one hides the others.
fn mounted<'a>(mounts: &'a str, directory: &Path) -> Option<&'a str> {
    let above = mounts.lines().filter_map(|line| {
        let mut fields = line.split(' ').skip(1);
        let point = fields.next()?.replace(r"\040", " ");
        directory.starts_with(&point).then_some((point.len(), fields.next()?))
    });
    above.max_by_key(|(depth, _)| *depth).map(|(_, kind)| kind)
}

/// A warning if managed servers sync their locks to a `filesystem` in memory.
pub(crate) fn warning(filesystem: &str, servers: &BTreeMap<String, ServerInfo>) -> Option<Message> {
    let syncs = |server: &ServerInfo| {
        server.product.as_deref().is_some_and(|it| product_supports(it, Capability::Durable))
            || server.persistence.as_deref().is_some_and(|persistence| persistence != "none")
    };
    let durable = servers.iter().filter(|(_, server)| server.managed && syncs(server));
    let names: Vec<&str> = durable.map(|(name, _)| name.as_str()).collect();
    (["tmpfs", "ramfs"].contains(&filesystem) && !names.is_empty())
        .then(|| message!("run-data-in-memory", filesystem, names = names.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_deepest_and_last_mount_counts() {
        let mounts = "a / ext4 rw\nb /my\\040data xfs rw\nc /my\\040data tmpfs rw\n";
        assert_eq!(mounted(mounts, Path::new("/my data/x")), Some("tmpfs"));
        assert_eq!(mounted(mounts, Path::new("/my database")), Some("ext4"));
    }
}
