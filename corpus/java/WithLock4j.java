package lockbench;

import com.baomidou.lock.LockInfo;
import com.baomidou.lock.LockTemplate;
import com.baomidou.lock.executor.RedisTemplateLockExecutor;
import com.baomidou.lock.spring.boot.autoconfigure.Lock4jProperties;
import java.io.IOException;
import java.util.List;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

record WithLock4j(LettuceConnectionFactory connections) implements Driver.Client {
    public static void main(String[] arguments) throws IOException {
        new Driver("lock4j", "2.2.7", open -> new WithLock4j(Lettuce.connect(open))).serve();
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws Exception {
        // A lease of -1 asks for renewal, with the lease of the properties.
        Lock4jProperties properties = new Lock4jProperties();
        properties.setExpire(request.leaseMs());
        LockTemplate locks = new LockTemplate();
        locks.setProperties(properties);
        locks.setExecutors(List.of(new RedisTemplateLockExecutor(new StringRedisTemplate(connections), properties)));
        locks.afterPropertiesSet();
        LockInfo lock = locks.lock(request.key(), request.renew() ? -1 : request.leaseMs(), request.timeoutMs());
        return lock == null ? null : new Driver.Held(() -> locks.releaseLock(lock) ? "removed" : "not-held", null);
    }

    @Override
    public void close() {
        connections.destroy();
    }
}
