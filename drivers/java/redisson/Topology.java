package lockbench;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.api.redisnode.RedisMasterSlave;
import org.redisson.api.redisnode.RedisNodes;
import org.redisson.config.BaseMasterSlaveServersConfig;
import org.redisson.config.Config;
import org.redisson.config.MasterSlaveServersConfig;
import org.redisson.config.ReadMode;
import org.redisson.config.SentinelServersConfig;

/** Builds the configuration of a client: the settings of `config`, with the servers of the scenario. */
final class Topology {
    private static final Map<String, String> SECTIONS = Map.of("redis-sentinel", "sentinelServersConfig",
            "redis-replicated", "replicatedServersConfig", "redis-cluster", "clusterServersConfig");

    private Topology() {}

    static Config configure(Driver.Open open, String version) throws IOException, ReflectiveOperationException {
        if (!open.options().has("config")) {
            Config config = new Config();
            Object section = useEndpoints(config, open);
            if (System.getenv("LOCKBENCH_AUDIT") != null) {
                for (String pool : List.of("Connection", "MasterConnection", "SlaveConnection")) {
                    set(section, "set" + pool + "MinimumIdleSize", open.workers());
                }
            }
            setCredentials(config, section, open);
            return config;
        }
        Settings settings = new Settings(read(open.options()), version);
        String served = SECTIONS.getOrDefault(open.topology(), "singleServerConfig");
        String section = settings.section(served);
        boolean fixedMaster = section.equals(Settings.MASTER_SLAVE);
        Config config = settings.load(section);
        setCredentials(config, fixedMaster ? useMaster(config, settings.load(served), open) : useEndpoints(config, open), open);
        return config;
    }

    private static ConfigFile read(JsonObject options) throws IOException {
        String path = options.get("config").getAsString();
        return new ConfigFile(path, options.has("config-text")
                ? options.get("config-text").getAsString()
                : Files.readString(Path.of(System.getenv("LOCKBENCH_CONFIG"))));
    }

    /** Replaces every address of the configuration, and returns its section for this topology. */
    private static Object useEndpoints(Config config, Driver.Open open) {
        List<String> addresses = open.servers().stream().map(it -> address(it.host(), it.port(), it.tls())).toList();
        switch (open.topology()) {
            case "redis-sentinel":
                SentinelServersConfig sentinels = config.useSentinelServers();
                sentinels.setSentinelAddresses(addresses);
                return sentinels.setMasterName(open.path()).setDatabase(0);
            case "redis-replicated":
                config.useReplicatedServers().setNodeAddresses(addresses);
                return config.useReplicatedServers().setDatabase(0);
            case "redis-cluster":
                config.useClusterServers().setNodeAddresses(addresses);
                return config.useClusterServers();
            default:
                return config.useSingleServer().setAddress(addresses.getFirst()).setDatabase(open.servers().getFirst().database());
        }
    }

    /** Sets the current master and replicas, which a short-lived client with the `discovery` configuration finds. */
    private static Object useMaster(Config config, Config discovery, Driver.Open open) throws ReflectiveOperationException {
        BaseMasterSlaveServersConfig<?> pools = (BaseMasterSlaveServersConfig<?>) useEndpoints(discovery, open);
        pools.setReadMode(ReadMode.SLAVE);
        pools.setMasterConnectionMinimumIdleSize(1);
        pools.setSlaveConnectionMinimumIdleSize(1);
        pools.setSlaveConnectionPoolSize(1);
        setCredentials(discovery, pools, open);
        RedissonClient client = Redisson.create(discovery);
        try {
            RedisMasterSlave nodes = discovery.isSentinelConfig()
                    ? client.getRedisNodes(RedisNodes.SENTINEL_MASTER_SLAVE)
                    : client.getRedisNodes(RedisNodes.MASTER_SLAVE);
            MasterSlaveServersConfig section = config.useMasterSlaveServers().setDatabase(0);
            nodes.getSlaves().forEach(it -> section.addSlaveAddress(address(it.getAddr(), open)));
            return section.setMasterAddress(address(nodes.getMaster().getAddr(), open));
        } finally {
            client.shutdown(0, 2, TimeUnit.SECONDS);
        }
    }

    private static String address(InetSocketAddress node, Driver.Open open) {
        return address(node.getHostString(), node.getPort(), open.servers().getFirst().tls());
    }

    private static String address(String host, int port, boolean tls) {
        return (tls ? "rediss://" : "redis://") + (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    /** Redisson 3 has the credentials in the server section, and Redisson 4 also at the top level. */
    private static void setCredentials(Config config, Object section, Driver.Open open) throws ReflectiveOperationException {
        Driver.Server login = open.servers().getFirst();
        for (Object target : List.of(config, section)) {
            set(target, "setUsername", login.username());
            set(target, "setPassword", login.password());
            set(target, "setSentinelUsername", open.sentinelUsername());
            set(target, "setSentinelPassword", open.sentinelPassword());
        }
    }

    /** Calls a setter if this version has it there. */
    private static void set(Object target, String setter, Object value) throws ReflectiveOperationException {
        for (var method : target.getClass().getMethods()) {
            if (method.getName().equals(setter)) {
                method.invoke(target, value);
            }
        }
    }
}
