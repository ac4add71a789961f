using System.Net;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Samples.Orders;

namespace Paxos.Samples.Tests.Orders;

/// <summary>The app's appsettings.json lists three members.</summary>
public sealed class WebFactoryTests
{
    [Fact]
    public Task Eight_copies_run_at_the_same_time_and_serve_their_first_request() =>
        Task.WhenAll(Enumerable.Range(0, 8).Select(copy => Task.Run(async () =>
        {
            string directory;
            await using (var factory = new WebApplicationFactory<OrderDesk>())
            {
                var app = factory.WithWebHostBuilder(host => host
                    .UseSetting("Paxos:Node", "b")
                    .UseSetting("Paxos:SingleNode", "true")
                    .UseSetting("Paxos:TemporaryData", "true")
                    .UseSetting("Paxos:WaitUntilReady", "true"));
                using var answer = await app.CreateClient().PostAsync($"/orders/17/claim/worker-{copy}", null);
                Assert.Equal((HttpStatusCode.OK, $"worker-{copy}"), (answer.StatusCode, await answer.Content.ReadAsStringAsync()));
                directory = app.Services.GetRequiredService<PaxosExtension>().Settings.DataDirectory;
                Assert.True(Directory.Exists(directory));
            }
            Assert.False(Directory.Exists(directory));
        })));
}
