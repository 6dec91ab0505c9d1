package lockbench;

import static lockbench.ConfigFile.text;

import java.io.IOException;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.redisson.config.ClusterServersConfig;
import org.redisson.config.Config;
import org.redisson.config.MasterSlaveServersConfig;
import org.redisson.config.ReplicatedServersConfig;
import org.redisson.config.SentinelServersConfig;
import org.redisson.config.SingleServerConfig;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;

/** Adapts the settings of a file to the loaded Redisson version, and finds the key that it rejects. */
final class Settings {
    static final String MASTER_SLAVE = "masterSlaveServersConfig";
    private static final Map<String, Class<?>> SECTIONS = Map.of("singleServerConfig", SingleServerConfig.class,
            "sentinelServersConfig", SentinelServersConfig.class, "replicatedServersConfig", ReplicatedServersConfig.class,
            "clusterServersConfig", ClusterServersConfig.class, MASTER_SLAVE, MasterSlaveServersConfig.class);
    /** The scenario sets these. They are removed unread, so their placeholders need no values. */
    private static final Set<String> REPLACED = words("address nodeAddresses sentinelAddresses masterAddress slaveAddresses "
            + "masterName database username password sentinelUsername sentinelPassword");
    /** Old templates and the output of Config.toYAML have these. None affected locks when it was removed. */
    private static final Set<String> OBSOLETE = words("pingTimeout reconnectionTimeout failedAttempts "
            + "slaveNotUsed singleConfig sentinelConfig clusterConfig");
    private static final Map<String, String> RENAMED = Map.of(
            "slaveSubscriptionConnectionMinimumIdleSize", "subscriptionConnectionMinimumIdleSize",
            "slaveSubscriptionConnectionPoolSize", "subscriptionConnectionPoolSize");
    /** The keys that 3.19.0 lacks, under a release that has them. A leading dot marks the top level. */
    private static final Map<String, Set<String>> ADDED = Map.of(
            "3.30.0", words(".lazyInitialization .nettyExecutor .protocol .slavesSyncTimeout commandMapper failedSlaveNodeDetector "
                    + "monitorIPChanges shardedSubscriptionMode sslCiphers sslKeystoreType subscriptionTimeout tcpKeepAliveCount "
                    + "tcpKeepAliveIdle tcpKeepAliveInterval tcpUserTimeout"),
            "3.52.0", words(".fairLockWaitTimeout .lockWatchdogBatchSize .valkeyCapabilities checkMasterLinkStatus "
                    + "reconnectionDelay retryDelay sslVerificationMode"),
            "4.0.0", words(".commandMapper .credentialsResolver .nameMapper .sslCiphers .sslKeystore .sslKeystorePassword "
                    + ".sslKeystoreType .sslProtocols .sslProvider .sslTruststore .sslTruststorePassword .sslVerificationMode "
                    + ".tcpKeepAlive .tcpKeepAliveCount .tcpKeepAliveIdle .tcpKeepAliveInterval .tcpNoDelay .tcpUserTimeout"),
            "4.8.0", words(".storageMemoryUsageListener .storageStatisticsInterval clientAvailabilityZone dnsMonitoringTimes "
                    + "fallbackLoadingToMaster"));

    /** One key of the file, and what Redisson gets for it. */
    private record Setting(NodeTuple written, NodeTuple adapted, boolean top, boolean flow) {}

    private final ConfigFile file;
    private final String version;
    private final List<Setting> settings = new ArrayList<>();
    /** The key of the server section, or null. */
    private Node section;

    Settings(ConfigFile file, String version) {
        this.file = file;
        this.version = version;
        read(file.settings, true);
    }

    /** The name of the file's server section, or `otherwise` if it has none. */
    String section(String otherwise) {
        return section == null ? otherwise : text(section);
    }

    /** Loads the settings, with those of the server section under the key `name`. */
    Config load(String name) throws IOException {
        Config config = tryLoad(name, settings);
        if (config != null) {
            return config;
        }
        // Redisson's own messages quote values and differ between versions, so try each key alone.
        for (Setting setting : settings) {
            if (tryLoad(name, List.of(setting)) == null) {
                throw file.error(setting.written().getKeyNode(), problem(setting, SECTIONS.get(name)));
            }
        }
        throw file.error(file.settings, "Redisson " + version + " rejects this combination of settings");
    }

    private static Config tryLoad(String name, List<Setting> settings) {
        List<NodeTuple> top = new ArrayList<>();
        List<NodeTuple> inner = new ArrayList<>();
        settings.forEach(it -> (it.top() ? top : inner).add(it.adapted()));
        top.add(entry(name, mapping(Tag.MAP, inner)));
        try {
            StringWriter yaml = new StringWriter();
            new Yaml().serialize(mapping(Tag.MAP, top), yaml);
            return Config.fromYAML(yaml.toString());
        } catch (Exception | LinkageError _) {
            return null;
        }
    }

    private void read(MappingNode mapping, boolean top) {
        for (NodeTuple entry : mapping.getValue()) {
            Node key = entry.getKeyNode();
            if (!top || !SECTIONS.containsKey(text(key))) {
                NodeTuple adapted = adapt(entry, top);
                if (adapted != null) {
                    settings.add(new Setting(entry, adapted, top, mapping.getFlowStyle() == FlowStyle.FLOW));
                }
            } else if (entry.getValueNode() instanceof MappingNode inner) {
                section = key;
                read(inner, false);
            }
        }
    }

    /** Returns the entry that has the same effect on locks in this version, or null if none is needed. */
    private NodeTuple adapt(NodeTuple entry, boolean top) {
        String key = text(entry.getKeyNode());
        String value = text(entry.getValueNode());
        if (REPLACED.contains(key)) {
            return null;
        } else if (OBSOLETE.contains(key)) {
            return logged(entry, "is skipped: it is obsolete, and has no effect on locks", null);
        } else if (top && key.equals("codec")) {
            return logged(entry, "is skipped: locks use their own codecs", null);
        } else if (top && key.equals("lockWatchdogTimeout")) {
            return logged(entry, "is replaced by the scenario's `watchdog-timeout`", null);
        } else if (top && key.equals("transportMode") && value.matches("KQUEUE|IO_URING")) {
            return logged(entry, "falls back to NIO: the driver has NIO and EPOLL", null);
        } else if (!top && RENAMED.containsKey(key)) {
            return logged(entry, "is applied as `" + RENAMED.get(key) + "`", entry(RENAMED.get(key), entry.getValueNode()));
        } else if (!top && key.equals("retryInterval") && !version.startsWith("3.") && value.matches("\\d{1,9}")) {
            List<NodeTuple> delay = List.of(entry("delay", scalar(Duration.ofMillis(Long.parseLong(value)).toString())));
            Node constant = mapping(new Tag("org.redisson.config.ConstantDelay"), delay);
            return logged(entry, "is applied as a constant `retryDelay`", entry("retryDelay", constant));
        }
        String named = className(entry.getValueNode());
        if (named == null) {
            return entry;
        }
        // Only Redisson 3 reads `class`, but every version reads a tag.
        List<NodeTuple> fields = new ArrayList<>(((MappingNode) entry.getValueNode()).getValue());
        fields.removeIf(it -> text(it.getKeyNode()).equals("class"));
        String found = locate(named);
        NodeTuple tagged = entry(key, mapping(new Tag(found == null ? "missing.Class" : found), fields));
        return found == null || found.equals(named) ? tagged : logged(entry, "is applied with its class in the package of this version", tagged);
    }

    private NodeTuple logged(NodeTuple written, String message, NodeTuple adapted) {
        System.err.println(file.place(written.getKeyNode()) + ": `" + text(written.getKeyNode()) + "` " + message);
        return adapted;
    }

    /** The class that a value names by a tag or a `class` key, or null. */
    private static String className(Node value) {
        if (!(value instanceof MappingNode mapping)) {
            return null;
        }
        return mapping.getValue().stream().filter(it -> text(it.getKeyNode()).equals("class")).map(it -> text(it.getValueNode()))
                .findAny().orElse(mapping.getTag().equals(Tag.MAP) ? null : mapping.getTag().getValue());
    }

    /** The name of a class in this version, or null. Redisson 4 moved its mappers to another package. */
    private static String locate(String name) {
        return List.of("$1", "config", "api", "client").stream()
                .map(it -> name.replaceFirst("(?<=^org\\.redisson\\.)(config|api|client)(?=\\.[A-Z])", it))
                .filter(it -> Config.class.getResource("/" + it.replace('.', '/') + ".class") != null).findFirst().orElse(null);
    }

    /** Why Redisson rejects a setting, and the remedy. */
    private String problem(Setting setting, Class<?> server) {
        String key = text(setting.written().getKeyNode());
        Node value = setting.written().getValueNode();
        if (has(setting.top() ? Config.class : server, text(setting.adapted().getKeyNode()))) {
            if (className(value) != null && locate(className(value)) == null) {
                return "`" + key + "` names a class that Redisson " + version + " does not have; "
                        + "remove the key, or run your own classes in a driver from `lockbench driver new java`";
            }
            return text(value).contains("${")
                    ? "`" + key + "` has a placeholder without a value; set its variable, or give it a default"
                    : "`" + key + "` has a value that Redisson " + version + " rejects; correct it, or set `version` to your release";
        }
        for (Map.Entry<String, Set<String>> release : ADDED.entrySet()) {
            if (release.getValue().contains(setting.top() ? "." + key : key) && isBefore(release.getKey())) {
                return "`" + key + "` needs a later Redisson than " + version + "; set `version` to your release, such as " + release.getKey();
            }
        }
        if (has(Config.class, key)) {
            return "`" + key + "` belongs at the top level; move it out of the server section";
        } else if (has(server, key)) {
            return "`" + key + "` belongs in the server section; indent it";
        } else if (SECTIONS.values().stream().anyMatch(it -> has(it, key))) {
            return "`" + key + "` belongs to another kind of server section; remove it";
        }
        // A mistyped secret can be read as a key: `password:secret`, or `{ password: sec,ret }`.
        boolean isName = key.matches("[A-Za-z][\\w.-]*") && !(setting.flow() && value.getTag().equals(Tag.NULL));
        return (isName ? "`" + key + "`" : "this key") + " is unknown to Redisson " + version
                + "; check its spelling, or set `version` to your release";
    }

    private boolean isBefore(String release) {
        return Arrays.compare(numbers(version), numbers(release)) < 0;
    }

    private static int[] numbers(String release) {
        return Arrays.stream(release.split("\\D+")).limit(2).mapToInt(Integer::parseInt).toArray();
    }

    private static boolean has(Class<?> type, String key) {
        return key.matches("[a-z]\\w*") && Arrays.stream(type.getMethods())
                .anyMatch(it -> it.getName().equals("set" + Character.toUpperCase(key.charAt(0)) + key.substring(1)));
    }

    private static Set<String> words(String text) {
        return Set.of(text.split(" "));
    }

    private static NodeTuple entry(String key, Node value) {
        return new NodeTuple(scalar(key), value);
    }

    private static Node scalar(String text) {
        return new ScalarNode(Tag.STR, text, null, null, ScalarStyle.PLAIN);
    }

    private static Node mapping(Tag tag, List<NodeTuple> entries) {
        return new MappingNode(tag, entries, FlowStyle.BLOCK);
    }
}
