import java.util.UUID;
import java.util.function.Function;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPool;
import redis.clients.jedis.JedisPoolConfig;
import redis.clients.jedis.params.SetParams;

/** A handwritten lock that borrows a connection for each command. */
final class JedisApp {
  private static final String RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";
  private static final JedisPool POOL = new JedisPool(new JedisPoolConfig(), Workers.HOST, Workers.PORT);

  public static void main(String[] words) {
    var workers = new Workers(() -> send(jedis -> jedis.get("cache:settings")));
    workers.add("jedis", "lock:shipment", job -> hold(job, 600_000));
    workers.add("jedis-short", "lock:manifest", job -> hold(job, Job.LEASE_MS));
    workers.start(POOL::close);
  }

  private static void hold(Job job, long ttlMs) throws InterruptedException {
    String token = UUID.randomUUID().toString();
    job.note("wait");
    while (send(jedis -> jedis.set(job.name(), token, SetParams.setParams().nx().px(ttlMs))) == null) Thread.sleep(250);
    job.work();
    send(jedis -> jedis.eval(RELEASE, 1, job.name(), token));
  }

  private static <Reply> Reply send(Function<Jedis, Reply> command) {
    try (Jedis jedis = POOL.getResource()) {
      return command.apply(jedis);
    }
  }
}
