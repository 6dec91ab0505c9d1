package lockbench;

import io.github.bucket4j.Bandwidth;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.ExpirationAfterWriteStrategy;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import io.github.bucket4j.redis.lettuce.Bucket4jLettuce;
import io.lettuce.core.RedisClient;
import java.time.Duration;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** Buckets of Bucket4j in Redis. */
@EnableAutoConfiguration(exclude = DataSourceAutoConfiguration.class)
@RestController
public class Buckets {
    private static final Map<String, Bandwidth> LIMITS = Map.of(
            "greedy", Bandwidth.builder().capacity(10).refillGreedy(10, Duration.ofSeconds(4)).build(),
            "intervally", Bandwidth.builder().capacity(15).refillIntervally(10, Duration.ofSeconds(4)).build(),
            "short-ttl", Bandwidth.builder().capacity(10).refillIntervally(10, Duration.ofHours(1)).build());

    private final ProxyManager<byte[]> buckets = Bucket4jLettuce
            .casBasedBuilder(RedisClient.create(System.getenv("SPRING_DATA_REDIS_URL")))
            .expirationAfterWrite(ExpirationAfterWriteStrategy.fixedTimeToLive(Duration.ofMinutes(10)))
            .build();

    @GetMapping("/{name}")
    ResponseEntity<Void> search(@PathVariable String name, String user) {
        BucketConfiguration limit = BucketConfiguration.builder().addLimit(LIMITS.get(name)).build();
        boolean admitted = buckets.getProxy((name + ":" + user).getBytes(), () -> limit).tryConsume(1);
        return ResponseEntity.status(admitted ? 200 : 429).build();
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Buckets.class, arguments);
    }
}
