//! `init` in a project.

use super::{assert_has, write};
use crate::support::{Bench, lockbench};

/// The scenario that `init` writes among `files`, which must be valid.
fn written(files: &[[&str; 2]], flags: &[&str]) -> String {
    let bench = Bench::new("");
    for [path, text] in files {
        write(&bench, path, text);
    }
    let init = bench.command(&[&["init", "--from", "app", "app.yaml"], flags].concat()).ends();
    let plan =
        bench.spawn(lockbench().args(["plan", "app.yaml"]).env("APP_AUTHORIZATION", "x")).ends();
    assert_eq!([init.code, plan.code], [Some(0); 2], "{init:?}{plan:?}");
    let text =
        std::fs::read_to_string(bench.folder.path().join("app.yaml")).unwrap() + &init.stderr;
    assert!(!text.contains("hush"), "{text}");
    text
}

#[test]
fn a_maven_module_gives_its_jar_properties_schema_and_addresses() {
    let text = written(
        &[
            [
                "pom.xml",
                "<parent><artifactId>spring-boot-starter-parent</artifactId><version>2.7.4</version></parent>",
            ],
            [
                "web/pom.xml",
                "<parent><version>1.2</version></parent><artifactId>web</artifactId><dependencies>redis</dependencies>",
            ],
            [
                "web/src/main/java/App.java",
                "@SpringBootApplication ${my.redis.host:a}\n// \"redis://old:1\"\nset(\"redis://:hush@cache:6380\");",
            ],
            ["web/src/main/resources/application.yml", "spring: { profiles.active: dev }"],
            [
                "web/src/main/resources/application-dev.properties",
                "spring.datasource.druid.url=jdbc:mysql://db/a?useSSL=true&password=hush&serverTimezone=UTC",
            ],
            ["sql/V1__a.sql", "create table a (b int);"],
        ],
        &[],
    );
    assert_has(
        &text,
        &[
            "web/target/web-1.2.jar",
            "SPRING_REDIS_HOST",
            "MY_REDIS_PORT",
            r#"SPRING_DATASOURCE_DRUID_URL: "{{mysql.jdbc}}&serverTimezone=UTC""#,
            r#"redirect: { "cache:6380": "redis" }"#,
            r#"schema: ["sql"]"#,
        ],
    );
    assert!(!text.contains("SPRING_DATA_REDIS"), "{text}");
}

#[test]
fn a_gradle_project_keeps_its_migrations_and_takes_a_copied_request() {
    let text = written(
        &[
            [
                "build.gradle.kts",
                "id(\"org.springframework.boot\") version \"3.3.0\"\nversion = \"0.1\"\nredis postgresql flyway-core",
            ],
            ["settings.gradle.kts", "rootProject.name = \"shop\""],
            ["src/main/resources/db/migration/V1__a.sql", "create table a (b int);"],
        ],
        &["--curl", "curl 'http://a.invalid/buy/7' -X POST -H 'authorization: Bearer hush'"],
    );
    assert_has(
        &text,
        &[
            "build/libs/shop-0.1.jar",
            "SPRING_DATA_REDIS_HOST",
            "{{postgres.jdbc}}",
            "POST /buy/{{item}}",
            "Bearer ${APP_AUTHORIZATION}",
        ],
    );
    assert!(!text.contains("schema:") && !text.contains("SPRING_REDIS"), "{text}");
}
