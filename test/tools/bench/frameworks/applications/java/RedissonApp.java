import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Arguments: the end of the subjects' names, then the keys in the order of `main`. */
final class RedissonApp {
  private static RedissonClient client;
  /** Only the thread of the reentrant lock uses it. */
  private static boolean isLeaking;

  public static void main(String[] words) {
    var config = new Config();
    config.useSingleServer().setAddress("redis://" + Workers.HOST + ":" + Workers.PORT);
    client = Redisson.create(config);
    var workers = new Workers(() -> client.getBucket("cache:settings").get());
    String suffix = words[0];
    workers.add("redisson-watchdog" + suffix, words[1], job -> hold(job, client.getLock(job.name())));
    workers.add("redisson-lease" + suffix, words[2], RedissonApp::holdWithLease);
    workers.add("redisson-reentrant" + suffix, words[3], RedissonApp::holdTwice);
    workers.add("redisson-fair" + suffix, words[4], job -> hold(job, client.getFairLock(job.name())));
    workers.add("redisson-read-write" + suffix, words[5], RedissonApp::readOrWrite);
    workers.add("redisson-deadlock" + suffix, words[6], job -> holdPair(job, new Job(job.subject(), words[7], false)));
    workers.start(client::shutdown);
  }

  private static void hold(Job job, RLock lock) throws InterruptedException {
    job.note("wait");
    lock.lock();
    job.work();
    lock.unlock();
  }

  private static void holdWithLease(Job job) throws InterruptedException {
    RLock lock = client.getLock(job.name());
    job.note("wait");
    lock.lock(Job.LEASE_MS, TimeUnit.MILLISECONDS);
    job.work();
    lock.unlock();
  }

  private static void readOrWrite(Job job) throws InterruptedException {
    var lock = client.getReadWriteLock(job.name());
    // A stuck reader would not hold up the other readers, so a fault goes to a writer.
    boolean writes = job.request("fault").exists() || ThreadLocalRandom.current().nextInt(3) == 0;
    hold(job, writes ? lock.writeLock() : lock.readLock());
  }

  private static void holdTwice(Job job) throws InterruptedException {
    RLock lock = client.getLock(job.name());
    if (isLeaking) {
      // The hold that leaked goes on, so there is nothing to log.
      lock.lock();
      Thread.sleep(job.lengthMs());
      if (ThreadLocalRandom.current().nextInt(4) > 0) lock.unlock();
      return;
    }
    job.note("wait");
    lock.lock();
    lock.lock();
    if (job.request("leak").delete()) {
      isLeaking = true;
      job.note("start");
      job.note("leak");
      lock.unlock();
      return;
    }
    job.work();
    lock.unlock();
    lock.unlock();
  }

  /** Takes the locks in the same order as the other process, until a deadlock is requested. */
  private static void holdPair(Job outer, Job inner) throws Exception {
    var reverse = outer.request("reverse");
    if (reverse.delete()) {
      deadlock(inner, outer);
    } else if (outer.request("deadlock").renameTo(reverse)) {
      while (reverse.exists()) Thread.sleep(50);
      deadlock(outer, inner);
    } else {
      RLock lock = take(outer);
      hold(inner, client.getLock(inner.name()));
      outer.note("end");
      lock.unlock();
    }
  }

  /** Returns only if one of the locks is taken away from its holder. */
  private static void deadlock(Job first, Job second) throws InterruptedException {
    RLock lock = take(first);
    // The other process takes its first lock meanwhile.
    Thread.sleep(2000);
    first.note("deadlock");
    hold(second, client.getLock(second.name()));
    first.note("end");
    lock.unlock();
  }

  private static RLock take(Job job) {
    RLock lock = client.getLock(job.name());
    job.note("wait");
    lock.lock();
    job.note("start");
    return lock;
  }
}
