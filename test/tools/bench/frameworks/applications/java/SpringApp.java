import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ThreadLocalRandom;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;

/** Spring Boot with Lettuce. */
@EnableAutoConfiguration
class SpringApp {
  private static final Duration LONG = Duration.ofMinutes(10);
  private static final Duration SHORT = Duration.ofMillis(Job.LEASE_MS);
  private static StringRedisTemplate redis;
  private static LockingTaskExecutor shedLock;

  public static void main(String[] words) {
    var context = new SpringApplicationBuilder(SpringApp.class)
        .properties("spring.data.redis.host=" + Workers.HOST, "spring.data.redis.port=" + Workers.PORT)
        .properties("spring.main.banner-mode=off", "logging.level.root=warn")
        .registerShutdownHook(false)
        .run();
    var connections = context.getBean(RedisConnectionFactory.class);
    redis = context.getBean(StringRedisTemplate.class);
    shedLock = new DefaultLockingTaskExecutor(new RedisLockProvider(connections));
    var registry = new RedisLockRegistry(connections, "billing", LONG.toMillis());

    var workers = new Workers(() -> redis.opsForValue().get("cache:settings"));
    workers.add("shedlock", "job-lock:default:sendReminders", job -> runScheduled(job, LONG, Duration.ZERO));
    workers.add("shedlock-at-least", "job-lock:default:purgeSessions", job -> runScheduled(job, LONG, Duration.ofSeconds(5)));
    workers.add("shedlock-short", "job-lock:default:refreshRates", job -> runScheduled(job, SHORT, Duration.ZERO));
    workers.add("spring-registry", "billing:close", job -> {
      var lock = registry.obtain("close");
      job.note("wait");
      lock.lock();
      job.work();
      lock.unlock();
    });
    workers.add("spring-set", "lock:settlement", job -> holdKey(job, job.name(), LONG));
    for (int thread = 0; thread < 2; thread++) {
      workers.add("spring-set-short", "lock:reconciliation", job -> holdKey(job, job.name(), SHORT));
      workers.add("spring-set-order", SpringApp::pickOrder, job -> holdKey(job, "lock:order:" + job.name(), LONG));
    }
    workers.start(() -> {
      registry.destroy();
      context.close();
    });
  }

  private static String pickOrder() {
    return String.valueOf(ThreadLocalRandom.current().nextInt(1001, 1009));
  }

  /** What `@SchedulerLock` does around a method. */
  private static void runScheduled(Job job, Duration atMost, Duration atLeast) throws Exception {
    String task = job.name().substring(job.name().lastIndexOf(':') + 1);
    try {
      var result = shedLock.executeWithLock(() -> {
        job.work();
        return true;
      }, new LockConfiguration(Instant.now(), task, atMost, atLeast));
      if (!result.wasExecuted()) job.note("skip");
    } catch (Throwable error) {
      throw new Exception(error);
    }
  }

  private static void holdKey(Job job, String key, Duration ttl) throws InterruptedException {
    job.note("wait");
    while (!redis.opsForValue().setIfAbsent(key, "1", ttl)) Thread.sleep(250);
    job.work();
    redis.delete(key);
  }
}
