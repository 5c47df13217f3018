package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"time"
)

// lease is the TTL of the locks that a job can overrun.
const lease = 6 * time.Second

// A job is one use of a lock, with its lines in the log.
type job struct {
	subject, key string
	isInBurst    bool
}

func (j job) note(event string) {
	file, err := os.OpenFile("log", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	defer file.Close()
	fmt.Fprintln(file, j.subject, event, j.key, os.Getpid(), time.Now().UnixMilli())
}

// takes removes a request, which only one job can do.
func (j job) takes(kind string) bool {
	isTaken := os.Remove(j.subject+"."+kind) == nil
	if isTaken {
		j.note(kind)
	}
	return isTaken
}

// work runs under the lock. It usually takes from 0.1s to 4s.
func (j job) work() {
	j.note("start")
	if j.takes("fault") {
		time.Sleep(24 * time.Hour)
	}
	if j.takes("slow") {
		time.Sleep(20 * time.Second)
	}
	random, spreadMs := rand.Float64(), 3900.0
	if j.isInBurst {
		spreadMs = 200
	}
	length := time.Duration(100+spreadMs*random*random) * time.Millisecond
	if j.takes("overrun") {
		length = lease + 3500*time.Millisecond
	}
	time.Sleep(length)
	j.note("end")
}

// workers are the goroutines of the application.
type workers struct {
	stopping context.Context
	// readCache sends an ordinary command over the clients that also take the locks.
	readCache func()
	running   sync.WaitGroup
}

func (w *workers) add(subject, key string, task func(job)) {
	speed, err := strconv.ParseFloat(os.Getenv("SPEED"), 64)
	if err != nil {
		log.Fatal(err)
	}
	pause := func() time.Duration { return time.Duration((1000+6000*rand.Float64())/speed) * time.Millisecond }
	w.repeat(pause, func() {
		next := job{subject: subject, key: key}
		if next.takes("surge") {
			w.surge()
		}
		holds := 1
		if next.takes("burst") {
			next.isInBurst, holds = true, 155
		}
		for ; holds > 0 && w.stopping.Err() == nil; holds-- {
			task(next)
		}
	})
}

func (w *workers) repeat(pause func() time.Duration, step func()) {
	w.running.Go(func() {
		for {
			select {
			case <-w.stopping.Done():
				return
			case <-time.After(pause()):
				step()
			}
		}
	})
}

// surge sends from many goroutines at the same moments, so that they need many connections and little CPU time.
func (w *workers) surge() {
	go func() {
		for range 40 {
			for range 48 {
				go w.readCache()
			}
			time.Sleep(250 * time.Millisecond)
		}
	}()
}

// run returns after the signal to stop, once the current jobs have finished or had 30s to do so.
func (w *workers) run() {
	w.repeat(func() time.Duration { return time.Second }, w.readCache)
	<-w.stopping.Done()
	finished, finish := context.WithTimeout(context.Background(), 30*time.Second)
	go func() {
		w.running.Wait()
		finish()
	}()
	<-finished.Done()
}
