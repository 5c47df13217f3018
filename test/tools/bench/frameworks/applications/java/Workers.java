import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The threads of a Java application. */
final class Workers {
  static final String HOST = System.getenv().getOrDefault("REDIS_HOST", "127.0.0.1");
  static final int PORT = Integer.parseInt(System.getenv("REDIS_PORT"));
  private static final double SPEED = Double.parseDouble(System.getenv("SPEED"));
  private static final int BURST_HOLDS = 155;
  private static final int SURGE_THREADS = 48;
  private static final int SHUTDOWN_MS = 30_000;

  interface Task {
    void run(Job job) throws Exception;
  }

  private interface Step {
    void run() throws Exception;
  }

  private final CountDownLatch stopping = new CountDownLatch(1);
  private final List<Thread> threads = new ArrayList<>();
  private final Runnable readCache;

  /** @param readCache sends an ordinary command over the client that also takes the locks */
  Workers(Runnable readCache) {
    this.readCache = readCache;
    addThread(() -> 1000L, readCache::run);
  }

  void add(String subject, String name, Task task) {
    add(subject, () -> name, task);
  }

  void add(String subject, Supplier<String> names, Task task) {
    addThread(() -> (long) (ThreadLocalRandom.current().nextLong(1000, 7000) / SPEED), () -> {
      var job = new Job(subject, names.get(), false);
      if (job.takes("surge")) surge();
      if (!job.takes("burst")) task.run(job);
      else for (int i = 0; i < BURST_HOLDS && stopping.getCount() > 0; i++) task.run(new Job(subject, job.name(), true));
    });
  }

  /** After SIGTERM, the current jobs finish before the client closes. */
  void start(Runnable closeClient) {
    threads.forEach(Thread::start);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      stopping.countDown();
      long deadline = System.currentTimeMillis() + SHUTDOWN_MS;
      for (Thread thread : threads) attempt(() -> thread.join(Math.max(1, deadline - System.currentTimeMillis())));
      closeClient.run();
    }));
  }

  private void addThread(Supplier<Long> pauseMs, Step step) {
    threads.add(new Thread(() -> attempt(() -> {
      while (!stopping.await(pauseMs.get(), TimeUnit.MILLISECONDS)) attempt(step);
    })));
  }

  /** The threads send at the same moments, so that they need many connections and little CPU time. */
  private void surge() {
    long end = System.currentTimeMillis() + 10_000;
    for (int i = 0; i < SURGE_THREADS; i++) {
      new Thread(() -> attempt(() -> {
        while (System.currentTimeMillis() < end) {
          Thread.sleep(250 - System.currentTimeMillis() % 250);
          readCache.run();
        }
      })).start();
    }
  }

  /** A late unlock or a lost connection fails one job, as in a thread pool. */
  private static void attempt(Step step) {
    try {
      step.run();
    } catch (Exception error) {
      System.err.println(error);
    }
  }
}
