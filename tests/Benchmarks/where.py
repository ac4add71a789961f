"""Assigns the samples of perf to stages. Prints the microseconds of processor time per command, as a Markdown table. Called by where.sh.

usage: where.py SAMPLES-PER-SECOND SECONDS COMMANDS FILE...

COMMANDS is the number of commands that were applied during the sampling. Each FILE is the output of `perf script -F comm,ip,sym` for one
process.
"""
import collections
import os
import re
import sys

# A sample belongs to the innermost frame that matches a pattern.
FRAMES = [
    ("disk: sync", r"fsync|fdatasync"),
    ("disk: SQLite", r"sqlite3|walFrames|pager[A-Z]|btree[A-Z]|pcache1|SQLitePCL|Microsoft\.Data\.Sqlite"),
    ("journal: its plugin", r"LinqToDB|Akka\.Persistence\.Sql|Akka\.Streams|Storage\.(Batching|Journal|Segment|Frame)"),
    ("journal: Akka.Persistence", r"Akka\.Persistence|Actors\.Wire\.EventFormat"),
    ("apply", r"Protocol\.Log\.Replica|Protocol\.Registers|WatchesActor"),
    ("learner", r"LearnerActor|Protocol\.Log\.Learner"),
    ("acceptor", r"AcceptorActor|MultiPaxos\.Acceptor"),
    ("proposer", r"ProposerActor|MultiPaxos\.Proposer"),
    ("Raft's server", r"RaftServerActor|Protocol\.Raft"),
    ("the duties of the log's roles", r"StoringDuties|LeadingDuties"),
    ("the node's client of its log", r"LogClientActor|Protocol\.Log\.LogClient::"),
    ("calls of apps", r"Actors\.(Clients|Reception|ClientWire)"),
    ("encoding", r"Actors\.Wire|Google\.Protobuf"),
    ("remoting", r"Akka\.Remote|DotNetty|Remoting\.Sockets|System\.Net\.Sockets|tcp_|sock_|net_rx|sendmsg|recvmsg"),
    ("clients' own", r"Paxos\.Node\.Cli|Registers\.ReplicatedRegisters"),
    ("threads that look for work",
     r"LowLevelLifoSemaphore|LowLevelSpinWaiter|sched_yield|PortableThreadPool|futex|schedule$|do_sys_poll|SameThreadWatchdog"),
    ("actors: mailboxes, dispatching", r"Akka\.Actor|Akka\.Dispatch|Remoting\.(SameThread|Dispatch)|Helios"),
]
# The first two patterns of thread names are tried before the frames, and the others after them.
THREADS = [
    ("garbage collection", r"GC"),
    ("compiler", r"Tiered"),
    ("journal: its plugin", r"journal"),
    ("remoting", r"SingleThread|Sockets|remoting"),
]


def samples(path):
    thread, frames = None, []
    for line in open(path, errors="replace"):
        if not line.strip():
            if thread is not None:
                yield thread, frames
            thread, frames = None, []
        elif thread is None:
            thread = line.strip()
        else:
            frames.append(line.strip())
    if thread is not None:
        yield thread, frames


def stage(thread, frames):
    for name, pattern in THREADS[:2]:
        if re.search(pattern, thread):
            return name
    for frame in frames:
        for name, pattern in FRAMES:
            if re.search(pattern, frame):
                return name
    for name, pattern in THREADS[2:]:
        if re.search(pattern, thread):
            return name
    return "runtime and kernel, else"


def main():
    rate, seconds, operations = (float(argument) for argument in sys.argv[1:4])
    table = collections.defaultdict(dict)
    names = []
    for path in sys.argv[4:]:
        name = os.path.basename(path).removesuffix(".txt")
        names.append(name)
        if not any("Paxos." in frame for _, frames in samples(path) for frame in frames):
            sys.exit(f"where.py: no sample of the process '{name}' names a function of Paxos. perf has no samples or no symbols.")
        counts = collections.Counter(stage(*sample) for sample in samples(path))
        for what, count in counts.items():
            table[what][name] = count / rate / operations * 1e6
    print(f"{operations / seconds:,.0f} commands a second while it was sampled; microseconds of CPU a command")
    print()
    print("| stage | " + " | ".join(names) + " |")
    print("|---|" + "--:|" * len(names))
    for what in sorted(table, key=lambda what: -sum(table[what].values())):
        print(f"| {what} | " + " | ".join(f"{table[what].get(name, 0):.1f}" for name in names) + " |")
    print("| **all** | " + " | ".join(f"**{sum(row.get(name, 0) for row in table.values()):.1f}**" for name in names) + " |")


main()
