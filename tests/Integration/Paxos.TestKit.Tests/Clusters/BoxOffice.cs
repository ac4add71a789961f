using System.Text;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

namespace Paxos.TestKit.Tests.Clusters;

public static class BoxOffice
{
    /// <summary>Returns true if the customer has got the seat.</summary>
    public static async Task<bool> BookAsync(IPaxos paxos, string seat, string customer)
    {
        var name = Encoding.UTF8.GetBytes(customer);
        while (true)
        {
            try
            {
                var written = await paxos.Registers.WriteAsync(seat, name, Condition.Absent);
                return written.Happened;
            }
            catch (PaxosException e) when (e is OutcomeUnknownException or NotAppliedException)
            {
                await Task.Delay(200);
            }
        }
    }
}
