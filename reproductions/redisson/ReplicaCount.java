import java.util.concurrent.TimeUnit;
import org.redisson.api.RedissonClient;

/** A client that once found no replica never waits for one again. A new client is the control. */
public final class ReplicaCount {
    private ReplicaCount() {}

    public static void main(String[] arguments) throws Exception {
        try (var master = new Redis(); var replica = new Redis(); var clients = new Clients()) {
            replica.follow(master);
            var client = clients.replicated(master.port, replica.port);
            stall("at first", client, replica);

            // Like a promoted master, this one has no replica for a moment.
            replica.call("CONFIG", "SET", "masterauth", "wrong");
            master.call("CLIENT", "KILL", "TYPE", "replica");
            for (String name : new String[] {"one", "two"}) {
                Clients.outcome(() -> client.getLock(name).tryLock(0, 60, TimeUnit.SECONDS));
            }
            replica.call("CONFIG", "SET", "masterauth", "");
            replica.follow(master);

            stall("after the replica returned", client, replica);
            stall("with a new client", clients.replicated(master.port, replica.port), replica);
        }
    }

    private static void stall(String when, RedissonClient client, Redis replica) throws Exception {
        replica.pause();
        Object outcome = Clients.outcome(() -> client.getLock(when).tryLock(0, 60, TimeUnit.SECONDS));
        replica.resume();
        System.out.println("acquire while the replica stalls, " + when + ": " + outcome + " (expected an exception)");
    }
}
