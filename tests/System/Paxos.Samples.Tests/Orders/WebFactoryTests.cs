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
                    .UseSetting("OperatorToken", "secret")
                    .UseSetting("Paxos:WaitUntilReady", "true"));
                using var answer = await app.CreateClient().PostAsync($"/orders/17/claim/worker-{copy}", null);
                Assert.Equal((HttpStatusCode.OK, $"worker-{copy}"), (answer.StatusCode, await answer.Content.ReadAsStringAsync()));
                await RetireAsync(app.CreateClient());
                directory = app.Services.GetRequiredService<PaxosExtension>().Settings.DataDirectory;
                Assert.True(Directory.Exists(directory));
            }
            Assert.False(Directory.Exists(directory));
        })));

    private static async Task RetireAsync(HttpClient http)
    {
        Assert.Equal(HttpStatusCode.OK, (await http.PostAsync("/orders/18/claim/ann", null)).StatusCode);
        Assert.False((await http.DeleteAsync("/orders?below=18")).IsSuccessStatusCode);
        http.DefaultRequestHeaders.Authorization = new("Bearer", "secret");
        Assert.Equal(HttpStatusCode.BadRequest, (await http.DeleteAsync("/orders?below=99")).StatusCode);
        Assert.Equal("1", await (await http.DeleteAsync("/orders?below=18")).Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.Gone, (await http.PostAsync("/orders/17/claim/ann", null)).StatusCode);
    }
}
