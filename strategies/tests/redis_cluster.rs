//! Tests that commands follow a key when its Redis Cluster slot migrates.

use redis::Cmd;
use strategies::lock::Certainty;
use strategies::redis::client::link::{RedisLink, Transport};
use strategies::redis::client::script::Script;
use strategies::strategy::ServerAddress;
use test_servers::{ClusteredRedis, RedisServer};

const KEY: &str = "item:17";

fn command(words: &[&str]) -> Cmd {
    let mut command = Cmd::new();
    command.arg(words);
    command
}

async fn open(url: &str) -> RedisLink {
    RedisLink::open(&ServerAddress::new(url), Transport::default()).await.unwrap()
}

#[tokio::test]
async fn commands_follow_a_migrating_key() {
    follows_a_key(&ClusteredRedis::start()).await;
}

#[tokio::test]
async fn redirect_to_an_unknown_endpoint_reuses_the_current_host() {
    let cluster = ClusteredRedis::start();
    for node in [&cluster.first, &cluster.second] {
        node.ask::<()>(&["CONFIG", "SET", "cluster-preferred-endpoint-type", "unknown-endpoint"]);
    }
    follows_a_key(&cluster).await;
}

async fn follows_a_key(cluster: &ClusteredRedis) {
    let first = &cluster.first;
    let second = &cluster.second;
    let link = open(&cluster.url()).await;
    let get = command(&["GET", KEY]);
    link.query::<()>(&command(&["SET", KEY, "owner"])).await.unwrap();

    // During the migration, every command goes to the old master first.
    cluster.begin_to_move(KEY);
    for _ in 0..3 {
        assert_eq!(link.query::<String>(&get).await.unwrap(), "owner");
    }
    assert_eq!((first.refusals("ASK"), first.refusals("MOVED")), (3, 0));

    // After the migration, one command is redirected, and later ones go directly to the new master.
    cluster.end_to_move(KEY);
    for _ in 0..3 {
        assert_eq!(link.query::<String>(&get).await.unwrap(), "owner");
    }
    assert_eq!((first.refusals("ASK"), first.refusals("MOVED")), (3, 1));
    assert_eq!(second.refusals("MOVED"), 0);
}

#[tokio::test]
async fn script_runs_on_the_node_of_its_key() {
    let cluster = ClusteredRedis::start();
    let link = open(&cluster.url()).await;
    let script = Script::new("return redis.call('INCR', KEYS[1])");
    link.load(&script).await.unwrap();
    let mut counted = Vec::new();
    let mut loaded = 0;
    let steps: [&dyn Fn(); 3] =
        [&|| {}, &|| cluster.begin_to_move(KEY), &|| cluster.end_to_move(KEY)];
    for step in steps {
        step();
        let answer = link.run::<u64>(&script, &[KEY], &[], || loaded += 1).await;
        counted.push(answer.unwrap());
    }
    assert_eq!(counted, [1, 2, 3]);
    assert_eq!(loaded, 1, "the second master had no slots when the script was loaded");
}

#[tokio::test]
async fn keys_split_by_a_migration_fail_with_tryagain() {
    let cluster = ClusteredRedis::start();
    let link = open(&cluster.url()).await;
    cluster.begin_to_move(KEY);
    link.query::<()>(&command(&["SET", KEY, "owner"])).await.unwrap();
    let both = format!("{{{KEY}}}:other");
    let error = link.query::<u64>(&command(&["EXISTS", KEY, &both])).await.unwrap_err();
    assert!(error.to_string().contains("refused: TRYAGAIN"), "{error}");
    assert_eq!(error.certainty(), Certainty::NotApplied);
}

#[tokio::test]
async fn cluster_with_unassigned_slots_is_unreachable() {
    let node = RedisServer::start_in_cluster_mode();
    let url = node.url().replace("redis://", "redis-cluster://");
    let opened = RedisLink::open(&ServerAddress::new(url), Transport::default()).await;
    let error = opened.unwrap_err();
    assert_eq!(error.certainty(), Certainty::NotApplied);
    assert!(error.to_string().contains("no cluster node returned a slot map"), "{error}");
}

#[tokio::test]
async fn dead_master_causes_errors_until_it_restarts() {
    let mut cluster = ClusteredRedis::start();
    let link = open(&cluster.url()).await;
    let set = command(&["SET", KEY, "owner"]);
    link.query::<()>(&set).await.unwrap();
    cluster.first.stop();
    assert_eq!(link.query::<()>(&set).await.unwrap_err().certainty(), Certainty::Unknown);
    let error = link.query::<()>(&set).await.unwrap_err();
    assert_eq!(error.class(), "unreachable", "{error}");
    cluster.first.restart();
    test_servers::eventually("the master is back", || {
        cluster.first.ask::<String>(&["CLUSTER", "INFO"]).contains("cluster_state:ok")
    });
    link.query::<()>(&set).await.unwrap();
}
