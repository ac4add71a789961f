using System.Runtime.CompilerServices;

// Only what apps need is public.
[assembly: InternalsVisibleTo("Paxos.Actors")]
[assembly: InternalsVisibleTo("Paxos.AspNetCore")]
[assembly: InternalsVisibleTo("Paxos.Coordination")]
[assembly: InternalsVisibleTo("Paxos.Coordination.Tests")]
[assembly: InternalsVisibleTo("Paxos.TestKit")]
[assembly: InternalsVisibleTo("Paxos.Verification")]
[assembly: InternalsVisibleTo("Paxos.ZooKeeper")]
[assembly: InternalsVisibleTo("Paxos.Cli")]
[assembly: InternalsVisibleTo("paxos")]
[assembly: InternalsVisibleTo("Paxos.Protocol.Tests")]
[assembly: InternalsVisibleTo("Paxos.Actors.Tests")]
[assembly: InternalsVisibleTo("Paxos.Hosting.Tests")]
[assembly: InternalsVisibleTo("Paxos.TestKit.Tests")]
[assembly: InternalsVisibleTo("Paxos.Verification.Tests")]
[assembly: InternalsVisibleTo("Paxos.Node.Tests")]
[assembly: InternalsVisibleTo("Paxos.ZooKeeper.Tests")]
