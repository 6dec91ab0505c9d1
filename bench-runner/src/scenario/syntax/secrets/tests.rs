use proptest::prelude::*;

use super::*;

fn under_backends(text: &str) -> String {
    format!("backends:\n  {}\nseed: 7\n", text.replace('\n', "\n  "))
}

#[test]
fn non_secret_values_are_not_masked() {
    let text = r#"# Ask ops@example.com for the password
name: checkout@peak:1
prefix: "auth:secret"
variants:
  auth-service: { lock: { lease: 5s } }
  password:
    backends:
      redis: { address: "redis://auth:6379/2?protocol=resp3", username: me@corp, password: "${PW}" }
      postgres: postgres://app@secret:5432/db?sslmode=require&password=${PW}
      etcd: { address: "${USER}:${PW:-}@h:1", tls: { key: /home/a@b/tls.key } }
      mysql: jdbc:mysql://me@h:${PORT}/db?useSSL=false&password=${PW}
      zookeeper: ${URL:-zk://a:1}, zk://[::1]:${PORT:-2}/a:b # or zk://h:${PORT}
      redis-cluster: [root@tcp(h:1)/db, "jdbc:mysql://h:1/db?user=me@corp", "host=h password=${PW} port=1"]
      witness: redis://default:${PW}@h:1
      redis-quorum: [unix:///run/a@b.sock]
strategies:
  - external:
      command: [sh, -c, './run --password="$PW" --pass ${PW} -v', --no-auth, --password-file=/x, img:1@sha256:12]
      tokens: true
      env: { DB_PASSWORD: "${PW}", URL: "redis://:${PW}@h:1" }
      options: { auth: none, bypass: all, fencing-token: counter, docs: "https://h:80/@me", key: "auth:KEY" }
"#;
    assert_eq!(removed(text), text);
    assert_eq!(covered(text), text);
}

#[test]
fn a_masked_file_keeps_its_structure() {
    for (written, masked) in [
        ("redis: redis://u:p@ss@h:1/0 # mine", "redis: redis://***@h:1/0 # mine"),
        ("mysql: jdbc:mysql://u:p@h/db", "mysql: jdbc:mysql://***@h/db"),
        ("mysql: jdbc:mysql://h/db?password=p@&s&a=b", "mysql: jdbc:mysql://h/db?password=***&a=b"),
        ("mysql: mysql://u:p/db", "mysql: mysql://u:***"),
        ("redis: u:p@h:1", "redis: \"***@h:1\""),
        ("redis: 'redis://u:p@h:1' # mine", "redis: \"redis://***@h:1\" # mine"),
        ("redis: redis://${USER}:p@h", "redis: redis://${USER}:***@h"),
        (
            "redis: { password: lock, address: lock:1 }",
            "redis: { password: \"***\", address: lock:1 }",
        ),
        ("redis:\n  password: ${PW:-p}", "redis:\n  password: ${PW:-***}"),
        ("redis:\n  password: \"a\\\"\n    b\"", "redis:\n  password: \"***\""),
        (
            "postgres: postgres://h/db?password=p&user=u",
            "postgres: postgres://h/db?password=***&user=u",
        ),
    ] {
        assert_eq!(removed(&under_backends(written)), under_backends(masked));
    }
}

#[test]
fn secrets_are_found_however_they_are_written() {
    for text in [
        "redis: redis://u:c4nary@h:1",
        "redis: redis://c4nary@h:1",
        "mysql: u:c4nary@tcp(h:1)/db?loc=Asia/Shanghai",
        "mysql: jdbc:mysql://h/db?password=./c4nary",
        "mysql: ${URL:-mysql://u:c4nary/db}",
        "mysql: 'mysql://u:c4nary/db",
        "# mysql: mysql://u:c4nary/db\nmysql: managed",
        "redis: redis://:${PW:-c4nary}@h:1 # c4nary",
        "redis: ${URL:-redis://:c4nary@h:1}",
        "postgres: postgres://h/db?password=${PW:-c4nary}",
        "redis: { address: redis://u:c4nary@h:1, disposable: true }",
        "redis: \"redis:\\/\\/u:c4nary@h:1\"",
        "redis: \"redis://u:\n    c4nary@h:1\"",
        "redis: 'redis://u:c4nary@h:1",
        "postgres: \"postgres://h:1/db?user=u&password=c4nary\"",
        "# was c4nary until May\nredis: redis://u:c4nary@h:1",
        "# redis: redis://u:c4nary@h:1\n# password: c4nary\nredis: managed",
        "redis: { address: redis://h:1, password: c4nary }",
        "redis: { \"Password\" : \"c4nary\" }",
        "redis:\n  password: |\n    c4nary\n    c4nary\n  address: h:1",
        "redis:\n  password: >-\n    c4nary",
        "zookeeper: zookeeper://u:c4nary@h # c4nary\n\tpassword: c4nary",
        "redis: \":c4nary@127.0.0.1:7811\"",
        "redis: [u:c4nary@h, redis:/u:c4nary@h,\u{a0}c4nary@h]",
        "redis: { address: redis://h, login: [c4nary], tls: { phrase: c4nary } }",
        "redis: { managed: { config: { requirepass: c4nary } } }",
        "redis: h:1\nlogin: c4nary",
        "redis: { address: h:1, password:c4nary }",
        "redis:\n  address:h:1\n  password:c4nary",
        "redis:\n  password: a\n  password: c4nary",
        "postgres: \"host=h user=u password=c4nary\"",
        "redis: 127.0.0.1:7811,Passwd = c4nary",
    ] {
        let text = under_backends(text);
        for shown in [removed(&text), covered(&text)] {
            assert!(!shown.contains("c4nary"), "{text}\n{shown}");
        }

        assert_eq!(covered(&text).len(), text.len());
        if yaml::complete(&text).is_some() {
            assert!(
                yaml::complete(&removed(&text)).is_some_and(|it| it.get("seed").is_some()),
                "{text}"
            );
        }
    }
}

#[test]
fn errors_do_not_show_a_password_that_yaml_took_for_syntax() {
    for text in [
        "redis: { address: h:1, password: a,c4nary }",
        "redis: { address: redis://u:c4nary,a@h:1 }",
        "redis-quorum: [redis://u:c4nary,a@h:1]",
        "redis:\n  password: &c4nary",
        "redis:\n  password: *c4nary",
        "redis:\n  pwd: !c4nary",
        "redis:\n  password: #c4nary",
    ] {
        assert!(!covered(&under_backends(text)).contains("c4nary"), "{text}");
    }
}

#[test]
fn an_alias_makes_its_anchor_secret() {
    let text = "x-login: &it c4nary\nbackends: { redis: { password: *it } }";
    assert_eq!(removed(text), text.replace("c4nary", "\"***\""));
}

#[test]
fn a_redisson_configuration_has_secrets_despite_its_tags() {
    let text = "singleServerConfig:\n  password: null\n  sslKeystorePassword: 'it''s'\n\
        codec: !<org.redisson.codec.Kryo5Codec> {}";
    assert_eq!(values(text), ["it's"]);
}

#[test]
fn an_embedded_configuration_has_secrets_in_every_document() {
    let block = |settings: &str| format!("spring.redis.redisson.config: |\n  {settings}\n");
    let nested = block("singleServerConfig:\n    sslKeystorePassword: 'it''s'\n    timeout: 1");
    let text = [nested, block("password: c4nary"), block("password: *br0ken")].join("---\n");
    let found = in_config(&text);
    for secret in ["it's", "c4nary", "br0ken"] {
        assert!(found.iter().any(|it| it == secret), "{secret}: {found:?}");
    }
    assert_eq!(in_config(&block("password: ${PW}\n  threads: 2")), [""; 0]);
}

proptest! {
    #[test]
    fn any_password_is_masked_and_the_file_still_parses(password in "\\PC{0,12}") {
        let quoted = serde_json::Value::from(format!("c4{password}nary"));
        let masked = removed(&under_backends(&format!("redis: {{ password: {quoted} }}")));
        prop_assert!(!masked.contains("c4") && !masked.contains("nary"), "{masked}");
        prop_assert!(yaml::complete(&masked).is_some(), "{masked}");
    }

    #[test]
    fn no_text_makes_masking_panic(text in r#"(pass|redis: |://|\$\{|:-|[-a密@:=?&#}"' \n|,/]){0,16}"#) {
        for text in [under_backends(&text), text] {
            removed(&text);
            prop_assert_eq!(covered(&text).len(), text.len());
        }
    }
}
