using System.Net;
using System.Text.Json;
using Paxos.Node.Http;
using Paxos.Scenarios.Playback;

namespace Paxos.Node.Tests.Http;

public sealed class ScenarioHttpTests : IAsyncLifetime, IDisposable
{
    private readonly List<Exception> mistakes = [];
    private readonly HttpClient http = new();
    private HttpServer server = null!;

    public async Task InitializeAsync()
    {
        server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), new StandInDecisions(), Registers: null, mistakes.Add));
        http.BaseAddress = new Uri(server.Url);
    }

    public async Task DisposeAsync()
    {
        await server.DisposeAsync();
        Assert.Empty(mistakes);
    }

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task The_list_has_every_scenario_and_the_protocols_that_can_play_it()
    {
        var items = (await http.GetFromJsonAsync<JsonElement>("/v1/scenarios")).GetProperty("items").EnumerateArray().ToList();

        Assert.Equal(ScenarioLibrary.Names, items.Select(item => item.GetProperty("name").GetString()));
        Assert.Equal("[]", items[0].GetProperty("protocols").GetRawText());
        Assert.Equal("""["paxos","raft"]""", items.Single(item => item.GetProperty("name").GetString() == "32-constrained-election").GetProperty("protocols").GetRawText());
    }

    [Fact]
    public async Task A_built_in_scenario_ends_as_its_file_says()
    {
        var animation = await http.GetFromJsonAsync<JsonElement>("/v1/scenarios/05-proposer-dies-during-accept");

        var last = animation.GetProperty("frames").EnumerateArray().Last();
        Assert.Equal("blue", last.GetProperty("chosen").GetProperty("value").GetString());
        Assert.Equal("deliver Chosen b->c", last.GetProperty("line").GetString());
    }

    [Fact]
    public async Task A_visitor_who_drops_the_promises_changes_the_run()
    {
        const string begin = "nodes a b c\ndecide a blue\nwait\n";

        var undisturbed = await PlayAsync($"{begin}wait\nwait");
        var disturbed = await PlayAsync($"{begin}drop Promise(1.a) b->a\ndrop Promise(1.a) c->a\nwait\nwait");

        Assert.True(undisturbed.TryGetProperty("chosen", out _));
        Assert.False(disturbed.TryGetProperty("chosen", out _));
        Assert.Contains("waited too long", disturbed.GetProperty("sentences")[0].GetString());
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task Both_protocols_play_the_same_faults()
    {
        const string text = "log a b c sessions=off\nstand a\nrun\ncrash c\nsubmit a x=1\nrun\ncrash a\nrestart a";

        foreach (var protocol in (string[])["paxos", "raft"])
        {
            var restarted = (await PlayAsync(text, $"?protocol={protocol}")).GetProperty("nodes")[0];
            Assert.Equal(["no-op", "x=1"], restarted.GetProperty("log").EnumerateArray().Select(slot => slot.GetProperty("text").GetString()));
        }
    }

    [Theory]
    [InlineData("", "there is no node. Begin with a line like: nodes a b c")]
    [InlineData("nodes a b c\njump a", "Line 2: 'jump' is no command")]
    [InlineData("nodes a b c d e f g h i j", "at most 9 nodes")]
    [InlineData("log a b c protocol=zab", "Line 1: 'zab' is no protocol")]
    public async Task A_scenario_that_is_wrong_is_400_and_says_where(string text, string why) => await RefuseAsync(text, why);

    [Fact]
    public async Task A_scenario_that_is_too_long_is_400()
    {
        await RefuseAsync("nodes a b c\n" + string.Concat(Enumerable.Repeat("wait\n", 301)), "300 steps");
        await RefuseAsync("nodes a b c\ndecide a x\n" + string.Concat(Enumerable.Repeat("duplicate * *->*\n", 40)), "more than 3000 messages");
        await RefuseAsync($"# {new string('x', 20_000)}", "more than 16384 bytes");
    }

    [Fact]
    public async Task An_unknown_scenario_is_404_and_an_unknown_protocol_is_400()
    {
        using var unknown = await http.GetAsync("/v1/scenarios/none");
        using var zab = await http.GetAsync("/v1/scenarios/21?protocol=zab");
        using var other = await http.GetAsync("/v1/scenarios/1?protocol=raft");

        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, zab.StatusCode);
        Assert.Contains("one decision needs no protocol", await other.Content.ReadAsStringAsync());
    }

    /// <returns>The last frame.</returns>
    private async Task<JsonElement> PlayAsync(string text, string query = "")
    {
        using var played = await http.PostAsync($"/v1/scenarios{query}", new StringContent(text));
        var answer = await played.Content.ReadAsStringAsync();
        Assert.True(played.IsSuccessStatusCode, answer);
        return JsonElement.Parse(answer).GetProperty("frames").EnumerateArray().Last();
    }

    private async Task RefuseAsync(string text, string why)
    {
        using var refused = await http.PostAsync("/v1/scenarios", new StringContent(text));
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        Assert.Contains(why, (await refused.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("detail").GetString());
    }
}
