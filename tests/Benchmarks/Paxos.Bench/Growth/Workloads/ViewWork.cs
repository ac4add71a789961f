using Paxos.Actors.Registers;
using Paxos.Bench.Growth.Apis;

namespace Paxos.Bench.Growth.Workloads;

/// <summary>The workloads for views.</summary>
internal static class ViewWork
{
    private const int Repeats = 5;

    public static async Task LargeAsync(MethodApi api, Trial trial)
    {
        await trial.FillAsync(trial.N, i => $"k/{i}");
        await trial.GrowingAsync("open views of n keys", async () =>
        {
            for (var repeat = 0; repeat < Repeats; repeat++)
            {
                await using var opened = await api.OpenViewAsync("k/");
                Trial.Expect(trial.N, opened.Current.Items.Count);
            }
        });
        await using var view = await api.OpenViewAsync("k/");
        await trial.FixedAsync("change a view of n keys", i => ChangeAsync(api, view, $"k/{i}-more"));
        await trial.GrowingAsync("delete n keys of a view", async () =>
        {
            await api.DeletePrefixAsync("k/");
            await view.WaitUntilAsync(state => state.Items.Count == 0);
        });
    }

    public static async Task ManyAsync(MethodApi api, Trial trial)
    {
        var views = new RegisterView<int>[trial.N];
        await trial.GrowingAsync("open n views", async i => views[i] = await api.OpenViewAsync($"{i}/"));
        await trial.GrowingAsync("change n views", i => ChangeAsync(api, views[i], $"{i}/k"));
        await trial.FixedAsync("use a view beside n views", async i =>
        {
            await using var view = await api.OpenViewAsync($"{i}-more/");
            await ChangeAsync(api, view, $"{i}-more/k");
        });
        await trial.GrowingAsync("close n views", async i => await views[i].DisposeAsync());
    }

    private static async Task ChangeAsync(MethodApi api, RegisterView<int> view, string key)
    {
        await api.PutAsync(key);
        await view.WaitUntilAsync(state => state.Items.ContainsKey(key));
    }
}
