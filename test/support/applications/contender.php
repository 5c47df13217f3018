<?php
// As contender.py, with Laravel's lock or its Cache::add. Neither can be renewed.

require 'Illuminate/autoload.php';

[, $port, $library, $manner] = $argv;
$manager = new Illuminate\Redis\RedisManager(new Illuminate\Container\Container(), 'phpredis', ['default' => ['host' => '127.0.0.1', 'port' => (int) $port]]);
$store = new Illuminate\Cache\RedisStore($manager);
echo trim($manager->connection()->client()->rawCommand('CLIENT', 'INFO')), "\n";
fgets(STDIN);
for ($turn = 0; $turn < 30; $turn++) {
    $lock = $library === 'laravel-lock' ? $store->lock(':1:job', 60) : null;
    $isHeld = $lock ? $lock->get() : $store->add(':1:job', true, 60);
    echo $isHeld ? "acquired\n" : "refused\n";
    usleep($isHeld ? 10000 : 0);
    if (($isHeld || $manner === 'careless') && ($lock ? $lock->release() : $store->forget(':1:job'))) {
        echo "deleted\n";
    }
    usleep($turn % 7 * 1000);
}
