# A Sidekiq server that also enqueues its jobs. Sidekiq takes no locks, so none of its keys may be listed as one.

ENV["REDIS_URL"] = "redis://#{ENV.fetch("REDIS_HOST", "127.0.0.1")}:#{ENV.fetch("REDIS_PORT")}"
require "sidekiq/cli"
Redis.silence_deprecations = true if defined?(Redis)

class SendMail
  include Sidekiq::Worker

  def perform(job)
    note("start", job)
    begin
      File.unlink("sidekiq.fault")
      note("fault", job)
      sleep
    rescue Errno::ENOENT
      sleep(rand(0.5..3.0))
    end
    note("end", job)
  end

  def note(event, job)
    File.write("log", "sidekiq #{event} #{job} #{Process.pid}\n", mode: "a")
  end
end

Sidekiq.on(:startup) do
  Thread.new do
    (0..2).cycle do |job|
      SendMail.perform_in(5, job)
      sleep(15)
    end
  end
end

cli = Sidekiq::CLI.instance
cli.parse(["--require", __FILE__])
cli.run(boot_app: false)
