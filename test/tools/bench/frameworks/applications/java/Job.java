import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.ThreadLocalRandom;

/** One use of a lock, with its lines in the log. */
record Job(String subject, String name, boolean isInBurst) {
  /** The TTL of the locks that a job can overrun. */
  static final int LEASE_MS = 6000;

  void note(String event) {
    String line = "%s %s %s %d %d\n".formatted(subject, event, name, ProcessHandle.current().pid(), System.currentTimeMillis());
    try (var log = new FileOutputStream("log", true)) {
      log.write(line.getBytes());
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  File request(String kind) {
    return new File(subject + "." + kind);
  }

  /** Only one job can remove a request. */
  boolean takes(String kind) {
    boolean isTaken = request(kind).delete();
    if (isTaken) note(kind);
    return isTaken;
  }

  /** Runs under the lock. */
  void work() throws InterruptedException {
    note("start");
    if (takes("fault")) Thread.sleep(Long.MAX_VALUE);
    if (takes("slow")) Thread.sleep(20_000);
    Thread.sleep(takes("overrun") ? LEASE_MS + 3500 : lengthMs());
    note("end");
  }

  /** From 0.1s to 4s, and mostly short. */
  long lengthMs() {
    double random = ThreadLocalRandom.current().nextDouble();
    return (long) (100 + (isInBurst ? 200 : 3900) * random * random);
  }
}
