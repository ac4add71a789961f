// Measures an etcd cluster as `paxos bench` measures ours, with the same output. The run stops at the first failed operation.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

const (
	keys             = 1000
	warmUpTotal      = 2000
	warmUpOfEach     = 100
	operationTimeout = 10 * time.Second
	newAccount       = `{"Balance":1000000}`
)

type operation func(ctx context.Context, client *clientv3.Client, n int64) error

func key(n int64) string { return fmt.Sprintf("k%d", n%keys) }

type account struct{ Balance int64 }

func accountKey(n int64) string { return fmt.Sprintf("accounts/%d", n%keys) }

func openAccount(ctx context.Context, client *clientv3.Client, n int64) error {
	_, err := client.Put(ctx, accountKey(n), newAccount)
	return err
}

// The STM reads both accounts, commits with one transaction that compares their revisions, and begins again after a conflict.
// The prefetch gets both accounts with one request.
func transfer(ctx context.Context, client *clientv3.Client, _ int64) error {
	first := rand.Int63n(keys)
	payer, payee := accountKey(first), accountKey(first+1+rand.Int63n(keys-1))
	_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
		if err := book(stm, payer, -1); err != nil {
			return err
		}
		return book(stm, payee, 1)
	}, concurrency.WithAbortContext(ctx), concurrency.WithPrefetch(payer, payee))
	return err
}

func book(stm concurrency.STM, key string, amount int64) error {
	var stored account
	if err := json.Unmarshal([]byte(stm.Get(key)), &stored); err != nil {
		return err
	}
	text, err := json.Marshal(account{stored.Balance + amount})
	stm.Put(key, string(text))
	return err
}

func main() {
	log.SetFlags(0)
	op := flag.String("op", "write", "operation to measure: write, txn, transfer, decide or read (linearizable)")
	endpoints := flag.String("endpoints", "", "client URLs of the members, separated by commas")
	clients := flag.Int("clients", 1, "number of clients; each one waits for an answer before its next operation")
	connections := flag.Int("connections", 1, "number of connections that the clients share")
	size := flag.Int("size", 256, "size of each value in bytes")
	total := flag.Int("total", 2000, "number of operations to measure, after a warm-up")
	flag.Parse()

	value := strings.Repeat("x", *size)
	write := func(ctx context.Context, client *clientv3.Client, n int64) error {
		_, err := client.Put(ctx, key(n), value)
		return err
	}
	read := func(ctx context.Context, client *clientv3.Client, n int64) error {
		answer, err := client.Get(ctx, key(n))
		if err == nil && len(answer.Kvs) != 1 {
			err = fmt.Errorf("key %s does not exist", key(n))
		}
		return err
	}
	txn := func(ctx context.Context, client *clientv3.Client, n int64) error {
		first, second := key(n), key(n+1)
		answer, err := client.Txn(ctx).
			If(clientv3.Compare(clientv3.ModRevision(first), ">", 0), clientv3.Compare(clientv3.ModRevision(second), ">", 0)).
			Then(clientv3.OpPut(first, value), clientv3.OpPut(second, value)).
			Commit()
		if err == nil && !answer.Succeeded {
			err = fmt.Errorf("key %s or %s does not exist", first, second)
		}
		return err
	}
	// Before Go 1.20, each run would repeat the names of the run before it.
	rand.Seed(time.Now().UnixNano())
	// Like a decision, the transaction creates a key if it is absent, and otherwise returns its value.
	decide := func(ctx context.Context, client *clientv3.Client, _ int64) error {
		name := fmt.Sprintf("bench/%016x", rand.Int63())
		answer, err := client.Txn(ctx).
			If(clientv3.Compare(clientv3.CreateRevision(name), "=", 0)).
			Then(clientv3.OpPut(name, value)).
			Else(clientv3.OpGet(name)).
			Commit()
		if err == nil && !answer.Succeeded {
			err = fmt.Errorf("key %s exists already", name)
		}
		return err
	}
	measured, known := map[string]operation{"write": write, "read": read, "txn": txn, "transfer": transfer, "decide": decide}[*op]
	if !known || *clients < 1 || *connections < 1 || *total < 1 {
		log.Fatalf("etcdbench: invalid arguments: op=%s clients=%d connections=%d total=%d", *op, *clients, *connections, *total)
	}

	var opened []*clientv3.Client
	for i := 0; i < *connections; i++ {
		client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ","), DialTimeout: operationTimeout})
		if err != nil {
			log.Fatalf("etcdbench: %v", err)
		}
		opened = append(opened, client)
	}
	if *op == "read" || *op == "txn" {
		run(opened, *clients, keys, write)
	}
	if *op == "transfer" {
		*size = len(newAccount)
		run(opened, *clients, keys, openAccount)
	}
	warmUp := *clients * warmUpOfEach
	if warmUp < warmUpTotal {
		warmUp = warmUpTotal
	}
	if *total < warmUp {
		warmUp = *total
	}
	if *clients > warmUp {
		warmUp = *clients
	}
	run(opened, *clients, warmUp, measured)

	started := time.Now()
	latencies := run(opened, *clients, *total, measured)
	elapsed := time.Since(started)
	sort.Slice(latencies, func(i, j int) bool { return latencies[i] < latencies[j] })
	fmt.Printf("%s clients=%d size=%d: %.0f op/s  p50 %.2f  p99 %.2f  max %.2f   (ms)\n",
		*op, *clients, *size, float64(*total)/elapsed.Seconds(),
		milliseconds(latencies[*total*50/100]), milliseconds(latencies[*total*99/100]), milliseconds(latencies[*total-1]))
}

// run returns the latency of each operation.
func run(opened []*clientv3.Client, clients int, total int, ask operation) []time.Duration {
	latencies := make([]time.Duration, total)
	next := int64(-1)
	var running sync.WaitGroup
	for i := 0; i < clients; i++ {
		running.Add(1)
		go func(client *clientv3.Client) {
			defer running.Done()
			for {
				n := atomic.AddInt64(&next, 1)
				if n >= int64(total) {
					return
				}
				ctx, cancel := context.WithTimeout(context.Background(), operationTimeout)
				started := time.Now()
				if err := ask(ctx, client, n); err != nil {
					log.Fatalf("etcdbench: operation %d failed: %v", n, err)
				}
				latencies[n] = time.Since(started)
				cancel()
			}
		}(opened[i%len(opened)])
	}
	running.Wait()
	return latencies
}

func milliseconds(latency time.Duration) float64 { return float64(latency) / float64(time.Millisecond) }
