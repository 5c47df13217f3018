<?php
// The work and the log of the PHP applications. Each has one connection, which its `getRedis()` returns.

function note(string $subject, string $event, string $job): void
{
    static $address;
    $address ??= preg_replace('/.* addr=(\S+).*/s', '$1', getRedis()->rawCommand('CLIENT', 'INFO'));
    $fields = [$subject, $event, $job, getmypid(), (int) (1000 * microtime(true)), $address];
    file_put_contents('log', implode(' ', $fields) . "\n", FILE_APPEND);
}

function finish(string $subject, string $job): void
{
    foreach (['fault' => 86400, 'slow' => 20] as $request => $seconds) {
        if (!@unlink("$subject.$request")) continue;
        note($subject, $request, $job);
        sleep($seconds);
    }
    usleep(random_int(500_000, 3_000_000));
    note($subject, 'end', $job);
}

function work(string $subject, string $job): void
{
    note($subject, 'start', $job);
    finish($subject, $job);
}

function shorten(int $seconds): int
{
    return (int) ceil($seconds / getenv('SPEED'));
}
