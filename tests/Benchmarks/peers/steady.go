// Writes to our cluster (over HTTP) or to etcd for a fixed time, and continues after failed writes.
// Prints the acknowledged writes, the failed writes, the longest time without an acknowledged write in ms, and the median latency in ms.
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"sort"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// The stores keep all values in memory.
const keys = 20

const operationTimeout = 10 * time.Second

type write func(ctx context.Context, key string, value string) error

func main() {
	log.SetFlags(0)
	system := flag.String("system", "ours", "ours or etcd")
	endpoints := flag.String("endpoints", "", "client URLs of the members, separated by commas")
	clients := flag.Int("clients", 4, "number of clients; each one waits for an answer before its next write")
	size := flag.Int("size", 1048576, "size of each value in bytes")
	seconds := flag.Int("seconds", 30, "duration of the run in seconds")
	flag.Parse()

	urls := strings.Split(*endpoints, ",")
	value := strings.Repeat("x", *size)
	started := time.Now()
	end := started.Add(time.Duration(*seconds) * time.Second)
	var gate sync.Mutex
	var latencies []time.Duration
	var longest time.Duration
	last, failed := started, 0
	var running sync.WaitGroup
	for i := 0; i < *clients; i++ {
		put := toOurs(urls[i%len(urls)])
		if *system == "etcd" {
			put = toEtcd(urls[i%len(urls)])
		}
		running.Add(1)
		go func(client int) {
			defer running.Done()
			for n := 0; time.Now().Before(end); n++ {
				ctx, cancel := context.WithTimeout(context.Background(), operationTimeout)
				begun := time.Now()
				err := put(ctx, fmt.Sprintf("k%d", (n**clients+client)%keys), value)
				cancel()
				gate.Lock()
				now := time.Now()
				if err != nil {
					failed++
				} else {
					latencies = append(latencies, now.Sub(begun))
					if now.Sub(last) > longest {
						longest = now.Sub(last)
					}
					last = now
				}
				gate.Unlock()
			}
		}(i)
	}
	running.Wait()
	if rest := time.Since(last); rest > longest {
		longest = rest
	}
	sort.Slice(latencies, func(i, j int) bool { return latencies[i] < latencies[j] })
	median := time.Duration(0)
	if len(latencies) > 0 {
		median = latencies[len(latencies)/2]
	}
	fmt.Println(len(latencies), failed, longest.Milliseconds(), median.Milliseconds())
}

func toEtcd(url string) write {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, DialTimeout: operationTimeout})
	if err != nil {
		log.Fatalf("steady: %v", err)
	}
	return func(ctx context.Context, key string, value string) error {
		_, err := client.Put(ctx, key, value)
		return err
	}
}

func toOurs(url string) write {
	return func(ctx context.Context, key string, value string) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPut, url+"/v1/registers/"+key, bytes.NewReader([]byte(value)))
		if err != nil {
			return err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		io.Copy(io.Discard, response.Body)
		if response.StatusCode >= 300 {
			return fmt.Errorf("status %d", response.StatusCode)
		}
		return nil
	}
}
