import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Two clients use fair locks, as described in fair-lock.ts. The argument is the port. */
final class FairLockApp {
  private interface Task {
    void run() throws InterruptedException;
  }

  public static void main(String[] words) throws InterruptedException {
    RedissonClient first = connect(words[0], "app-1");
    RedissonClient second = connect(words[0], "app-2");
    start(() -> takeTurns(first));
    start(() -> takeTurns(second));
    start(() -> lockBoth(first, "ledger:debit", "ledger:credit"));
    start(() -> lockBoth(second, "ledger:credit", "ledger:debit"));
    Thread.sleep(100_000);
    first.getFairLock("settle").lock(5, TimeUnit.SECONDS);
    start(() -> second.getFairLock("settle").lock());
    start(() -> second.getFairLock("settle").lock());
    Thread.sleep(2000);
    // As in a crash, the waiters stay in the queue.
    Runtime.getRuntime().halt(0);
  }

  private static void takeTurns(RedissonClient client) throws InterruptedException {
    RLock lock = client.getFairLock("payout:batch");
    for (int count = 0; count < 4; count++) {
      lock.lock();
      Thread.sleep(1000);
      lock.unlock();
      Thread.sleep(200);
    }
  }

  private static void lockBoth(RedissonClient client, String held, String wanted) throws InterruptedException {
    client.getFairLock(held).lock();
    Thread.sleep(3000);
    client.getFairLock(wanted).lock();
  }

  private static void start(Task task) {
    new Thread(() -> {
      try {
        task.run();
      } catch (InterruptedException error) {
        throw new IllegalStateException(error);
      }
    }).start();
  }

  private static RedissonClient connect(String port, String name) {
    var config = new Config().setThreads(2).setNettyThreads(2);
    config.useSingleServer().setAddress("redis://127.0.0.1:" + port).setClientName(name).setConnectionMinimumIdleSize(2);
    return Redisson.create(config);
  }
}
