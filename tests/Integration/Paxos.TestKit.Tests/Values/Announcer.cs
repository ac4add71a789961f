using System.Diagnostics.CodeAnalysis;
using Paxos.Actors;
using Paxos.Actors.Exceptions;

namespace Paxos.TestKit.Tests.Values;

[SuppressMessage("Reliability", "CA2016", Justification = "The loop of the guide ends without an exception.")]
internal sealed class Announcer(IPaxos paxos)
{
    public async Task AnnounceAsync(string name, string address, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await using var session = await paxos.Registers.OpenSessionAsync(TimeSpan.FromSeconds(10));
                await paxos.Register<string>($"services/cart/{name}").PutAsync(address, new() { Session = session.Id });
                await Task.WhenAny(Task.Delay(-1, session.Ended), Task.Delay(-1, stopping));
            }
            catch (PaxosException e) { Console.WriteLine(e.Message); await Task.Delay(1000); }
        }
    }
}
