/* The floor: the least time that one client's replicated write can take on this machine. Four processes talk over TCP on loopback. Each of
   three nodes overwrites a prepared file and calls fdatasync. The leader answers when it and one follower have the write.
   usage: floor DIRECTORY WRITES BYTES */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define MUST(condition) do { if (!(condition)) { perror("floor: " #condition); exit(1); } } while (0)

struct link { int near, far; };

static int writes, bytes;
static char *record;

static struct link new_link(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof at;
    int listener = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
    struct link link = {.near = socket(AF_INET, SOCK_STREAM, 0)};

    MUST(bind(listener, (struct sockaddr *)&at, length) == 0 && listen(listener, 1) == 0);
    MUST(getsockname(listener, (struct sockaddr *)&at, &length) == 0 && connect(link.near, (struct sockaddr *)&at, length) == 0);
    MUST((link.far = accept(listener, NULL, NULL)) >= 0 && close(listener) == 0);
    MUST(setsockopt(link.near, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0);
    MUST(setsockopt(link.far, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0);
    return link;
}

/* A node without followers is a follower. */
static void serve(int caller, struct pollfd *followers, int count)
{
    char name[] = "floor-XXXXXX";
    int file = mkstemp(name), held = -1, slot, answer, i;

    MUST(file >= 0 && unlink(name) == 0);
    for (slot = 0; slot < writes; slot++)
        MUST(write(file, record, bytes) == bytes);
    MUST(fsync(file) == 0);
    for (slot = 0; slot < writes; slot++) {
        MUST(recv(caller, record, bytes, MSG_WAITALL) == bytes);
        for (i = 0; i < count; i++)
            MUST(write(followers[i].fd, record, bytes) == bytes);
        MUST(pwrite(file, record, bytes, (off_t)slot * bytes) == bytes && fdatasync(file) == 0);
        while (count > 0 && held < slot) {
            MUST(poll(followers, count, 10000) > 0);
            for (i = 0; i < count; i++) {
                if (followers[i].revents == 0)
                    continue;
                MUST(recv(followers[i].fd, &answer, sizeof answer, MSG_WAITALL) == sizeof answer);
                held = answer > held ? answer : held;
            }
        }
        MUST(write(caller, &slot, sizeof slot) == sizeof slot);
    }
    exit(0);
}

static double now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

static int by_time(const void *left, const void *right)
{
    return (*(const double *)left > *(const double *)right) - (*(const double *)left < *(const double *)right);
}

int main(int count, char **arguments)
{
    struct link client = new_link(), first = new_link(), second = new_link();
    struct pollfd followers[] = {{first.near, POLLIN, 0}, {second.near, POLLIN, 0}}, answers = {client.near, POLLIN, 0};
    double *times, sum = 0;
    int i, slot;

    MUST(count == 4 && chdir(arguments[1]) == 0 && (writes = atoi(arguments[2])) > 0 && (bytes = atoi(arguments[3])) > 0);
    MUST((record = calloc(1, bytes)) != NULL && (times = calloc(writes, sizeof *times)) != NULL);
    if (fork() == 0)
        serve(first.far, NULL, 0);
    if (fork() == 0)
        serve(second.far, NULL, 0);
    if (fork() == 0)
        serve(client.far, followers, 2);
    for (i = 0; i < writes; i++) {
        double began = now_ms();
        MUST(write(client.near, record, bytes) == bytes && poll(&answers, 1, 10000) == 1);
        MUST(recv(client.near, &slot, sizeof slot, MSG_WAITALL) == sizeof slot);
        sum += times[i] = now_ms() - began;
    }
    while (wait(NULL) > 0)
        continue;
    qsort(times, writes, sizeof *times, by_time);
    printf("write clients=1 size=%d: %.0f op/s  p50 %.2f  p99 %.2f  max %.2f   (ms)\n",
           bytes, writes / sum * 1e3, times[writes / 2], times[(int)(writes * 0.99)], times[writes - 1]);
    return 0;
}
