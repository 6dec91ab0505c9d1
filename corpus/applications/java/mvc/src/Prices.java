package lockbench;

import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RestController;

/** Prices behind {@code @Cacheable}. The transaction surrounds the eviction, as that of a calling service does. */
@EnableAutoConfiguration
@EnableCaching
@EnableTransactionManagement(order = 0)
@RestController
public class Prices {
    private static final String UPDATE = "UPDATE goods SET price = ? WHERE id = ?";
    private static final RedisCacheConfiguration TEN_MINUTES =
            RedisCacheConfiguration.defaultCacheConfig().entryTtl(Duration.ofMinutes(10));

    private final JdbcTemplate database;

    Prices(JdbcTemplate database) {
        this.database = database;
    }

    @Bean
    @Primary
    static RedisCacheManager afterCommit(RedisConnectionFactory redis) {
        return RedisCacheManager.builder(redis).cacheDefaults(TEN_MINUTES).transactionAware().build();
    }

    @Bean
    static RedisCacheManager immediate(RedisConnectionFactory redis) {
        return RedisCacheManager.builder(redis).cacheDefaults(TEN_MINUTES).build();
    }

    @GetMapping({"/right", "/early", "/other-key"})
    @Cacheable("prices")
    public Integer read(long item) {
        return database.queryForObject("SELECT price FROM goods WHERE id = ?", Integer.class, item);
    }

    @PutMapping("/right")
    @Transactional
    @CacheEvict(cacheNames = "prices", key = "#item")
    public void right(long item, int price) {
        database.update(UPDATE, price, item);
    }

    @PutMapping("/early")
    @Transactional
    @CacheEvict(cacheNames = "prices", key = "#item", cacheManager = "immediate")
    public void early(long item, int price) {
        database.update(UPDATE, price, item);
    }

    @PutMapping("/other-key")
    @Transactional
    @CacheEvict("prices")
    public void otherKey(long item, int price) {
        database.update(UPDATE, price, item);
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Prices.class, arguments);
    }
}
