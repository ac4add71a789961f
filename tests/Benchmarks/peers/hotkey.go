// Runs the load of hot-key.sh on one member of etcd. Prints the successful calls per second, the number of failed calls, and the longest
// call in milliseconds.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math"
	"math/rand"
	"strconv"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	key          = "hot"
	maxAttempts  = 20
	maxBackoffMs = 500
)

func write(ctx context.Context, client *clientv3.Client) error {
	_, err := client.Put(ctx, key, "0")
	return err
}

// update reads, and writes if the key is unchanged. It has the attempts and the backoff of UpdateAsync, but its callers take no turns.
func update(ctx context.Context, client *clientv3.Client) error {
	for attempt := 1; attempt <= maxAttempts; attempt++ {
		read, err := client.Get(ctx, key)
		if err != nil {
			return err
		}
		count, revision := 0, int64(0)
		if len(read.Kvs) == 1 {
			count, _ = strconv.Atoi(string(read.Kvs[0].Value))
			revision = read.Kvs[0].ModRevision
		}
		answer, err := client.Txn(ctx).
			If(clientv3.Compare(clientv3.ModRevision(key), "=", revision)).
			Then(clientv3.OpPut(key, strconv.Itoa(count+1))).
			Commit()
		if err != nil || answer.Succeeded {
			return err
		}
		backoffMs := rand.Float64() * math.Min(math.Pow(2, float64(attempt)), maxBackoffMs)
		time.Sleep(time.Duration(backoffMs * float64(time.Millisecond)))
	}
	return errors.New("contended")
}

func main() {
	op := flag.String("op", "update", "write or update")
	endpoint := flag.String("endpoint", "", "client URL of a member")
	callers := flag.Int("callers", 1, "number of callers")
	seconds := flag.Int("seconds", 10, "duration")
	flag.Parse()
	rand.Seed(time.Now().UnixNano())
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{*endpoint}})
	if err != nil {
		log.Fatalf("hotkey: %v", err)
	}
	call := update
	if *op == "write" {
		call = write
	}

	end := time.Now().Add(time.Duration(*seconds) * time.Second)
	ctx, cancel := context.WithDeadline(context.Background(), end.Add(time.Minute))
	defer cancel()
	var gate sync.Mutex
	var running sync.WaitGroup
	succeeded, failed, longest := 0, 0, time.Duration(0)
	for i := 0; i < *callers; i++ {
		running.Add(1)
		go func() {
			defer running.Done()
			for began := time.Now(); began.Before(end); began = time.Now() {
				err := call(ctx, client)
				gate.Lock()
				if err != nil {
					failed++
				} else if time.Now().Before(end) {
					succeeded++
				}
				if took := time.Since(began); took > longest {
					longest = took
				}
				gate.Unlock()
			}
		}()
	}
	running.Wait()
	fmt.Println(succeeded / *seconds, failed, longest.Milliseconds())
}
