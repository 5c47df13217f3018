<?php
// Usage: php laravel.php dispatch|work|schedule|background

require 'Illuminate/autoload.php';
require __DIR__ . '/jobs.php';

use Illuminate\Bus\Queueable;
use Illuminate\Console\Scheduling\{Schedule, ScheduleFinishCommand, ScheduleRunCommand};
use Illuminate\Contracts\Debug\ExceptionHandler;
use Illuminate\Contracts\Queue\{ShouldBeUnique, ShouldQueue};
use Illuminate\Queue\{Console\WorkCommand, Events\JobQueued, InteractsWithQueue, Middleware\WithoutOverlapping};

function getRedis(): Redis
{
    return app('redis')->client();
}

class SendInvoice implements ShouldQueue, ShouldBeUnique
{
    use InteractsWithQueue, Queueable;
    const SUBJECT = 'laravel-unique';

    public function __construct(public string $uniqueId) {}

    public function handle(): void
    {
        finish(static::SUBJECT, $this->uniqueId);
    }
}

class SendDigest extends SendInvoice
{
    const SUBJECT = 'laravel-delayed';
}

class UpdateBalance implements ShouldQueue
{
    use InteractsWithQueue, Queueable;

    public function __construct(public string $account) {}

    public function middleware(): array
    {
        return [new WithoutOverlapping($this->account)];
    }

    public function handle(): void
    {
        work('laravel-overlap', $this->account);
    }
}

// The settings of a new project, except that the cache shares database 0 with the queue.
$app = new Illuminate\Foundation\Application(getcwd());
$app['env'] = 'production';
$app->instance('config', new Illuminate\Config\Repository([
    'cache' => ['default' => 'redis', 'prefix' => 'laravel_cache', 'stores' => ['redis' => ['driver' => 'redis']]],
    'database' => ['redis' => [
        'options' => ['prefix' => 'laravel_database_'],
        'default' => ['host' => getenv('REDIS_HOST') ?: '127.0.0.1', 'port' => (int) getenv('REDIS_PORT')],
    ]],
    'queue' => [
        'default' => 'redis',
        'connections' => ['redis' => ['driver' => 'redis', 'queue' => 'default', 'retry_after' => 90]],
        'failed' => ['driver' => 'null'],
    ],
    'logging' => ['default' => 'errorlog', 'channels' => ['errorlog' => ['driver' => 'errorlog']]],
]));
Illuminate\Support\Facades\Facade::setFacadeApplication($app);
$app->singleton(ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
foreach (['Redis', 'Cache', 'Bus', 'Queue'] as $name) $app->register("Illuminate\\$name\\{$name}ServiceProvider");
$app->boot();
$artisan = new Illuminate\Console\Application($app, $app['events'], $app->version());

if ($argv[1] === 'work') {
    $artisan->add(new WorkCommand($app['queue.worker'], $app['cache.store']));
    exit($artisan->call('queue:work', ['--queue' => 'default,digests']));
}

if ($argv[1] === 'schedule') {
    // As cron would. The benchmark starts the process again when it exits.
    sleep(1 + shorten(60) - time() % shorten(60));
    $schedule = $app->instance(Schedule::class, new Schedule());
    $schedule->call(fn () => work('laravel-one-server', 'report'))->name('report')->everyMinute()->onOneServer();
    $schedule->call(fn () => work('laravel-schedule', 'backup'))->name('backup')->everyMinute()->withoutOverlapping();
    $artisan->add(new ScheduleRunCommand());
    exit($artisan->call('schedule:run'));
}

// The scheduler takes the lock and exits. After the task, its shell calls `schedule:finish`, which releases the lock.
if ($argv[1] === 'background' || $argv[1] === 'schedule:finish') {
    define('ARTISAN_BINARY', __FILE__);
    $schedule = $app->instance(Schedule::class, new Schedule());
    $schedule->exec('sleep $TASK_SECONDS')->everyMinute()->withoutOverlapping()->runInBackground()
        ->before(fn () => note('laravel-background', 'start', 'export'))
        ->after(fn () => note('laravel-background', 'end', 'export'));
    $artisan->addCommands([new ScheduleRunCommand(), new ScheduleFinishCommand()]);
    if ($argv[1] === 'schedule:finish') exit($artisan->call('schedule:finish', ['id' => $argv[2], 'code' => $argv[3]]));
    sleep(shorten(60) - time() % shorten(60));
    $_ENV['TASK_SECONDS'] = substr_count(file_get_contents('log'), 'laravel-background end') % 7 === 6 ? '45' : '2';
    exit($artisan->call('schedule:run'));
}

// A unique job has its lock from the moment it is queued.
$app['events']->listen(function (JobQueued $event) {
    if ($event->job instanceof ShouldBeUnique) note($event->job::SUBJECT, 'start', $event->job->uniqueId);
});
for ($round = 0; ; $round++) {
    dispatch(new SendInvoice($round % 3));
    dispatch(new UpdateBalance($round % 3));
    dispatch(new SendDigest(1))->onQueue('digests')->delay(shorten(150));
    if (@unlink('laravel-delayed.fault')) {
        $app['queue']->clear('digests');
        note('laravel-delayed', 'fault', 1);
    }
    sleep(shorten(14));
}
