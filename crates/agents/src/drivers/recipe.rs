//! For each library, the sources of its driver and the toolchain that builds them.

use strategies::program::{Package, series};

use crate::drivers::sources::{Files, files};

pub struct Recipe {
    package: Package,
    pub(super) files: Files,
    pub toolchain: Toolchain,
}

#[derive(Clone, Copy)]
pub enum Toolchain {
    /// Builds the profile that is named after the package.
    Maven {
        main_class: &'static str,
    },
    /// Builds the folder that is named after the package.
    Go {
        module: &'static str,
    },
    Pip {
        distribution: &'static str,
        script: &'static str,
    },
    /// Installs the package under its own name, and runs the module of that name.
    Npm,
}

const RECIPES: &[Recipe] = &[
    Recipe {
        package: Package::Redisson,
        files: files!("java": "pom.xml", "Driver.java", "redisson/RedissonDriver.java", "redisson/Lock.java",
            "redisson/ConfigFile.java", "redisson/Settings.java", "redisson/Topology.java"),
        toolchain: Toolchain::Maven { main_class: "lockbench.RedissonDriver" },
    },
    Recipe {
        package: Package::Curator,
        files: files!("java": "pom.xml", "Driver.java", "curator/CuratorDriver.java", "curator/Permits.java"),
        toolchain: Toolchain::Maven { main_class: "lockbench.CuratorDriver" },
    },
    Recipe {
        package: Package::Spring,
        files: files!("java": "pom.xml", "Driver.java", "spring/SpringDriver.java"),
        toolchain: Toolchain::Maven { main_class: "lockbench.SpringDriver" },
    },
    Recipe {
        package: Package::Redsync,
        files: files!("go": "go.mod", "go.sum", "driver/driver.go", "driver/redis.go", "redsync/main.go"),
        toolchain: Toolchain::Go { module: "github.com/go-redsync/redsync/v4" },
    },
    Recipe {
        package: Package::RedisPy,
        files: files!("python": "driver.py", "redis_py.py"),
        toolchain: Toolchain::Pip { distribution: "redis", script: "redis_py.py" },
    },
    Recipe {
        package: Package::Redlock,
        files: files!("node": "driver.mjs", "redis.mjs", "redlock.mjs"),
        toolchain: Toolchain::Npm,
    },
    Recipe {
        package: Package::RedisSemaphore,
        files: files!("node": "driver.mjs", "redis.mjs", "redis-semaphore.mjs"),
        toolchain: Toolchain::Npm,
    },
];

impl Recipe {
    #[expect(clippy::missing_panics_doc, reason = "a test finds a recipe for each package")]
    pub fn of(package: Package) -> &'static Self {
        RECIPES.iter().find(|it| it.package == package).expect("a test finds one for each package")
    }
}

/// The Redis client of the Node.js drivers. Older releases of redis-semaphore reject version 6.
pub(super) const IOREDIS: &str = "ioredis@5.11.1";

/// The Lettuce that goes with `version` of Spring Integration, which does not depend on one itself.
/// `None` for the newest releases, which use the default of `pom.xml`.
pub(super) fn lettuce(version: &str) -> Option<&'static str> {
    Some(match series(version) {
        (..6, _) => "6.1.8",
        (6, 0 | 1) => "6.2.7",
        (6, 2 | 3) => "6.3.2",
        (6, 4) => "6.4.2",
        (6, _) => "6.6.0",
        (7, 0) => "6.8.2",
        (7, 1) => "7.5.2",
        _ => return None,
    })
}

/// The package that supplies `distutils`, if `version` of redis-py imports it. Python has none.
pub(super) fn distutils(version: &str) -> Option<&'static str> {
    (series(version) < (4, 1)).then_some("setuptools==84.2.1")
}

impl Toolchain {
    /// Its name in `scripts/setup`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Maven { .. } => "maven",
            Self::Go { .. } => "go",
            Self::Pip { .. } => "python",
            Self::Npm => "node",
        }
    }

    /// What a user must install.
    pub(super) const fn requirement(self) -> &'static str {
        match self {
            Self::Maven { .. } => "Maven 3.10 and JDK 25 or later",
            Self::Go { .. } => "Go 1.27 or later",
            Self::Pip { .. } => "Python 3.15 or later with venv",
            Self::Npm => "Node.js 26 or later with npm",
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;
    use strategies::catalog::DRIVERS;

    use super::*;

    #[test]
    fn each_library_has_one_recipe() {
        let strategies = DRIVERS.iter().filter_map(|it| (it.build)(&Value::Null).ok());
        let used: Vec<_> = strategies.filter_map(|it| Some(it.driver()?.package()?.0)).collect();
        assert_eq!(used, RECIPES.iter().map(|it| it.package).collect::<Vec<_>>());
    }
}
