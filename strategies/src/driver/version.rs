//! Validates library versions, which are passed to build tools and used in file names.

use crate::program::{Driver, Package};
use crate::strategy::OptionError;

/// The major, minor and patch number of a release.
type Release = [u32; 3];

/// Returns the driver of `package` at `version`. Fails unless `version` is one exact release that
/// the driver can run.
pub(crate) fn library(package: Package, version: &str) -> Result<Driver, OptionError> {
    let invalid = |message| Err(OptionError { path: "version".to_owned(), message });
    let bare = version.strip_prefix('v').unwrap_or(version);
    if !is_exact(bare) {
        return invalid(format!(
            "`{version}` is not a version: write one exact release, such as 4.8.0"
        ));
    }

    let oldest = oldest_supported(package);
    if release(bare) < oldest {
        let oldest = oldest.map(|number| number.to_string()).join(".");
        return invalid(format!(
            "the built-in driver cannot run version {version}: use {oldest} or later, or write \
             your own driver with `lockbench driver new`"
        ));
    }
    Ok(Driver::embedded(package, bare))
}

/// The first release that has everything without which the driver of `package` cannot run.
const fn oldest_supported(package: Package) -> Release {
    match package {
        // It adds `RFencedLock`.
        Package::Redisson => [3, 19, 0],
        // It adds `ensembleTracker` to the builder of a client.
        Package::Curator => [5, 0, 0],
        // It adds `RedisLockType`.
        Package::Spring => [5, 5, 13],
        // It adds `ErrLockAlreadyExpired`.
        Package::Redsync => [4, 12, 0],
        // It adds the argument `username`.
        Package::RedisPy => [3, 4, 0],
        // The driver has code for the interfaces of versions 4 and 5.
        Package::Redlock => [4, 0, 0],
        // It adds `tryAcquire`.
        Package::RedisSemaphore => [5, 1, 0],
    }
}

/// The numbers of an exact `version`. A pre-release, such as `6.0.0b1`, counts as its release.
fn release(version: &str) -> Release {
    let mut numbers = version.split(['.', '-']).map(|part| {
        let digits = part.split(|letter: char| !letter.is_ascii_digit()).next().unwrap_or(part);
        digits.parse().unwrap_or(u32::MAX)
    });
    std::array::from_fn(|_| numbers.next().unwrap_or(0))
}

/// Whether `bare`, which has no `v`, is one release rather than a range, a path or a command-line
/// option.
fn is_exact(bare: &str) -> bool {
    let parts: Vec<&str> = bare.split(['.', '-']).collect();
    let is_word =
        |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let is_number = |part: &&str| part.starts_with(|first: char| first.is_ascii_digit());

    // A part that ends in `x`, as in `3.27.x`, stands for a range.
    bare.len() <= 40
        && bare.matches('.').count() >= 2
        && parts.iter().take(3).all(is_number)
        && parts.iter().all(|part| is_word(part) && !part.ends_with(['x', 'X']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_that_the_driver_cannot_run_is_rejected() {
        for (package, too_old, oldest) in [
            (Package::Redisson, "3.18.1", "3.19.0"),
            (Package::Curator, "4.3.0", "5.0.0"),
            (Package::Spring, "5.5.9", "5.5.13"),
            (Package::Redsync, "v4.11.0", "4.12.0"),
            (Package::RedisPy, "3.3.11", "3.4.0"),
            (Package::Redlock, "3.1.2", "4.0.0"),
            (Package::RedisSemaphore, "5.0.0", "5.1.0"),
        ] {
            let error = library(package, too_old).unwrap_err();
            assert!(error.message.contains(&format!("use {oldest} or later")), "{error:?}");
            assert!(library(package, oldest).is_ok(), "{oldest}");
        }
    }

    #[test]
    fn only_exact_releases_are_accepted() {
        for good in ["3.45.1", "v4.13.0", "6.0.0b1", "4.0.0-RC1", "5.0.0-beta.2"] {
            assert!(library(Package::Redisson, good).is_ok(), "{good}");
        }
        for bad in [
            "",
            "LATEST",
            "4.8",
            "3.27.x",
            "3.X.1",
            "3.27.0.x",
            "3.27.latest",
            "[3.0.0,)",
            "1.0.0;id",
            "1.0.0/../x",
            "1..0.0",
            "-1.0.0",
            "1.0.${x}",
            "1.0.0 x",
            "1.0.0\n",
        ] {
            assert!(library(Package::Redisson, bad).is_err(), "{bad}");
        }
    }
}
