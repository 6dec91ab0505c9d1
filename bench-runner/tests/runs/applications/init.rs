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

const BOOT: [&str; 2] = [
    "pom.xml",
    "<artifactId>shop</artifactId><version>${revision}</version><properties><revision>2</revision></properties>\
     <dependencies>spring-boot-starter-data-redis</dependencies>",
];

#[test]
fn settings_are_replaced_or_named() {
    let text = written(
        &[
            BOOT,
            [
                "src/main/resources/application.yml",
                "spring.profiles: { include: [cache], active: dev, group.dev: db }",
            ],
            [
                "src/main/resources/application-cache.properties",
                "spring.data.redis.sentinel.nodes=127.0.0.1:24501\nspring.data.redis.cluster.nodes=a:1\n\
                 my.cache=rediss://:hush@cache\nspring.data.redis.ssl.enabled=true",
            ],
            [
                "src/main/resources/application-db.properties",
                "spring.r2dbc.url=r2dbc:postgresql://u:hush@db/a",
            ],
            [
                "src/main/resources/bootstrap.yml",
                "spring.cloud.nacos.config.server-addr: nacos:8848",
            ],
            ["src/main/resources/redisson.yml", "clusterServersConfig: { nodeAddresses: [] }"],
        ],
        &[],
    );

    assert_has(
        &text,
        &[
            "target/shop-2.jar",
            r#"SPRING_R2DBC_URL: "r2dbc:postgresql://{{postgres.address}}/{{postgres.database}}""#,
            r#"SPRING_DATA_REDIS_SSL_ENABLED: "false""#,
            "`allow`: my.cache, spring.cloud.nacos.config.server-addr, spring.data.redis.cluster.nodes, \
             spring.data.redis.sentinel.nodes, src/main/resources/redisson.yml",
        ],
    );
}

#[test]
fn an_embedded_database_is_replaced_with_its_driver_and_a_computed_name_is_not_invented() {
    let text = written(
        &[
            [
                "build.gradle",
                "id 'org.springframework.boot'\nversion = revision()\nh2 mysql-connector-j",
            ],
            ["settings.gradle", "rootProject.name = 'mall'"],
            ["db/h2/schema.sql", "create table a (b int);"],
            ["db/mysql/schema.sql", "create table a (b int);"],
            [
                "src/main/resources/application.yml",
                "spring.datasource: { url: 'jdbc:h2:mem:mall', driver-class-name: org.h2.Driver }",
            ],
        ],
        &[],
    );
    assert_has(
        &text,
        &[
            r#"SPRING_DATASOURCE_DRIVER_CLASS_NAME: "com.mysql.cj.jdbc.Driver""#,
            "spring.datasource.url is for another database",
            r#"schema: ["db/mysql/schema.sql"]"#,
            "mall-UNKNOWN.jar is a guess",
        ],
    );
}

#[test]
fn what_is_not_understood_is_said() {
    let settings = "src/main/resources/application.yml";
    let boot = ["pom.xml", "spring-boot-starter-jdbc mysql"];

    for (files, expected) in [
        (&[][..], "no Maven or Gradle project"),
        (
            &[
                boot,
                ["a/src/A.java", "@SpringBootApplication"],
                ["b/src/B.java", "@SpringBootApplication"],
            ],
            "in a was chosen; for another, run init in its directory: b",
        ),
        (&[["go.mod", ""]], "go.mod belongs to a Go project"),
        (
            &[["pom.xml", "<artifactId>a</artifactId>quarkus-jdbc-mysql"]],
            "does not seem to use Spring Boot",
        ),
        (&[boot, [settings, "spring: ["]], "could not read src/main/resources/application.yml"),
        (
            &[
                boot,
                [settings, "spring.profiles.active: @env@\n"],
                ["src/main/resources/application-dev.yml", ""],
            ],
            "profiles were not read; check them against `env`: dev",
        ),
    ] {
        assert_has(&written(files, &[]), &[expected]);
    }
}
