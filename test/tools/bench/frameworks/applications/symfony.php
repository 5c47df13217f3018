<?php
// A worker that waits for one lock.

require 'Symfony/Component/Lock/autoload.php';
require __DIR__ . '/jobs.php';

use Symfony\Component\Lock\{LockFactory, Store\RedisStore};

function getRedis(): Redis
{
    static $redis;
    return $redis ??= new Redis();
}

getRedis()->connect(getenv('REDIS_HOST') ?: '127.0.0.1', (int) getenv('REDIS_PORT'));
$factory = new LockFactory(new RedisStore(getRedis()));
while (true) {
    $lock = $factory->createLock('pdf-creation');
    note('symfony', 'wait', 'pdf');
    $lock->acquire(true);
    work('symfony', 'pdf');
    $lock->release();
    sleep(shorten(random_int(1, 40)));
}
