/** An RSemaphore command whose reply is lost takes effect twice. */
public final class SemaphoreResend {
    private SemaphoreResend() {}

    public static void main(String[] arguments) throws Exception {
        try (var master = new Redis(); var replica = new Redis(); var relay = new Relay(master); var clients = new Clients()) {
            replica.follow(master);
            var semaphore = clients.replicated(relay.port, replica.port).getSemaphore("seats");
            semaphore.trySetPermits(3);
            // Loads the scripts, so that the lost reply is not NOSCRIPT.
            semaphore.acquire();
            semaphore.release();
            relay.loseNextReply();
            semaphore.acquire();
            System.out.println("permits after one acquire: " + master.call("GET", "seats") + " (expected 2)");
            master.call("SET", "seats", "2");
            relay.loseNextReply();
            semaphore.release();
            System.out.println("permits after one release from 2: " + master.call("GET", "seats") + " (expected 3)");
        }
    }
}
