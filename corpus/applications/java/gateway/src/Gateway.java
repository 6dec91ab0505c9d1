package lockbench;

import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.gateway.filter.ratelimit.KeyResolver;
import org.springframework.cloud.gateway.filter.ratelimit.RedisRateLimiter;
import org.springframework.cloud.gateway.route.RouteLocator;
import org.springframework.cloud.gateway.route.builder.RouteLocatorBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** Routes behind the RedisRateLimiter of Spring Cloud Gateway. */
@EnableAutoConfiguration
@RestController
public class Gateway {
    @Bean
    KeyResolver user() {
        return exchange -> Mono.just(exchange.getRequest().getQueryParams().getFirst("user"));
    }

    @Bean
    RouteLocator routes(RouteLocatorBuilder builder, RedisRateLimiter limiter) {
        limiter.getConfig().putAll(Map.of(
                "right", new RedisRateLimiter.Config().setReplenishRate(10).setBurstCapacity(20),
                "per-hour", new RedisRateLimiter.Config().setReplenishRate(2).setBurstCapacity(5)));
        RouteLocatorBuilder.Builder routes = builder.routes();
        for (String name : limiter.getConfig().keySet()) {
            routes.route(name, route -> route.path("/" + name)
                    .filters(filters -> filters.requestRateLimiter(settings -> {}))
                    .uri("forward:/ok"));
        }
        return routes.build();
    }

    @GetMapping("/ok")
    String ok() {
        return "ok";
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Gateway.class, arguments);
    }
}
