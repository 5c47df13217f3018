<?php
// As worker.py, with Laravel's lock. That cannot be renewed, so a name with `export` uses Symfony's.

require 'Illuminate/autoload.php';
require 'Symfony/Component/Lock/autoload.php';

[, $port, $name, $behavior] = $argv;
$ttl = ['overrun' => 2, 'hang' => 30][$behavior] ?? 600;
$app = new Illuminate\Container\Container();
$redis = (new Illuminate\Redis\RedisManager($app, 'phpredis', ['default' => ['host' => '127.0.0.1', 'port' => (int) $port]]))->connection();
$symfony = new Symfony\Component\Lock\LockFactory(new Symfony\Component\Lock\Store\RedisStore($redis->client()));

while (true) {
    $isSymfony = str_contains($name, 'export');
    $lock = $isSymfony ? $symfony->createLock($name, $ttl, false) : new Illuminate\Cache\RedisLock($redis, $name, $ttl);
    $isSymfony ? $lock->acquire(true) : $lock->block(600);
    echo "acquired\n";
    while ($behavior === 'hang') {
        sleep(1);
        $lock->refresh();
    }
    if ($behavior !== 'overrun') {
        exit;
    }
    sleep(3);
    $lock->release();
}
