package lockbench;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisConnectionException;
import org.redisson.config.Config;
import org.redisson.config.SentinelServersConfig;

/** The driver of java-redisson. It must compile against Redisson 3 and 4. */
class RedissonDriver implements Driver.Client {
    private static final Pattern LINE = Pattern.compile("line:? (\\d+), column");

    final RedissonClient redisson;
    private final String kind;

    RedissonDriver(Driver.Open open) throws Exception {
        kind = open.options().get("kind").getAsString();
        Config config = open.options().has("config") ? load(open.options()) : new Config();
        config.setLockWatchdogTimeout(open.sessionMs());
        Driver.Server login = open.servers().get(0);
        for (Object section : List.of(config, useEndpoints(config, open))) {
            set(section, "setUsername", login.username());
            set(section, "setPassword", login.password());
            set(section, "setSentinelUsername", open.sentinelUsername());
            set(section, "setSentinelPassword", open.sentinelPassword());
        }
        try {
            redisson = Redisson.create(config);
        } catch (RedisConnectionException error) {
            // Only the innermost exception names the cause, such as maxclients or an untrusted certificate.
            Throwable cause = error;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            throw new IOException("cannot connect: " + cause, error);
        }
    }

    public static void main(String[] arguments) throws IOException {
        new Driver("Redisson", Driver.loadedVersion("org.redisson", "redisson"), RedissonDriver::new).serve();
    }

    /** Loads `config`. The messages of the parser quote the file, so an error keeps only their line. */
    private static Config load(JsonObject options) throws IOException {
        String path = options.get("config").getAsString();
        String text = options.has("config-text")
                ? options.get("config-text").getAsString()
                : new String(Files.readAllBytes(Path.of(path)), StandardCharsets.UTF_8);
        try {
            return Config.fromYAML(text);
        } catch (Exception error) {
            String line = "";
            for (Throwable cause = error; cause != null; cause = cause.getCause()) {
                for (Matcher place = LINE.matcher(String.valueOf(cause.getMessage())); place.find(); ) {
                    line = ":" + place.group(1);
                }
            }
            throw new IOException(path + line + ": invalid YAML, key or value; quote a value that starts with a symbol");
        }
    }

    /** Replaces every address of the configuration, and returns its section for this topology. */
    private static Object useEndpoints(Config config, Driver.Open open) {
        List<String> addresses = new ArrayList<>();
        for (Driver.Server server : open.servers()) {
            String host = server.host().contains(":") ? "[" + server.host() + "]" : server.host();
            addresses.add((server.tls() ? "rediss://" : "redis://") + host + ":" + server.port());
        }
        try {
            switch (open.topology()) {
                case "redis-sentinel":
                    SentinelServersConfig sentinels = config.useSentinelServers();
                    replace(sentinels.getSentinelAddresses(), addresses);
                    return sentinels.setMasterName(open.path()).setDatabase(0);
                case "redis-replicated":
                    replace(config.useReplicatedServers().getNodeAddresses(), addresses);
                    return config.useReplicatedServers().setDatabase(0);
                case "redis-cluster":
                    replace(config.useClusterServers().getNodeAddresses(), addresses);
                    return config.useClusterServers();
                default:
                    return config.useSingleServer().setAddress(addresses.get(0)).setDatabase(open.servers().get(0).database());
            }
        } catch (IllegalStateException otherTopology) {
            throw new IllegalArgumentException("`config` is not for " + open.topology() + ": set `backend` to match it");
        }
    }

    private static void replace(List<String> configured, List<String> addresses) {
        configured.clear();
        configured.addAll(addresses);
    }

    /** Calls a setter if this version has it there. */
    private static void set(Object section, String setter, String value) throws ReflectiveOperationException {
        for (var method : section.getClass().getMethods()) {
            if (method.getName().equals(setter)) {
                method.invoke(section, value);
            }
        }
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws InterruptedException {
        String type = switch (kind) {
            case "fair", "fenced" -> kind + "-lock";
            case "read-write" -> request.mode().equals("shared") ? "read-lock" : "write-lock";
            case "semaphore" -> "semaphore/" + request.permits();
            default -> kind;
        };
        Lock lock = Lock.of(type, request.key(), new RedissonClient[] {redisson});
        long lease = request.renew() ? -1 : request.leaseMs();
        if (lock instanceof Lock.Fenced fenced) {
            Long token = fenced.lock().tryLockAndGetToken(request.timeoutMs(), lease, TimeUnit.MILLISECONDS);
            return token == null ? null : new Driver.Held(() -> release(lock), token);
        }
        return lock.tryFor(request.timeoutMs(), lease) ? new Driver.Held(() -> release(lock), null) : null;
    }

    private static String release(Lock lock) {
        try {
            lock.giveBack();
            return lock instanceof Lock.Counted ? "unverified" : "removed";
        } catch (IllegalMonitorStateException expired) {
            return "not-held";
        }
    }

    @Override
    public void close() throws Exception {
        redisson.shutdown(0, 2, TimeUnit.SECONDS);
    }
}
