using Paxos.Actors.Settings;
using static Paxos.Actors.Storage.JournalQuestion;

namespace Paxos.Actors.Storage;

/// <summary>When a setting of a database loses commits in a crash.</summary>
internal enum LossOfCommits
{
    /// <summary>On any storage, because the server does not even hand the commit over.</summary>
    Always,

    /// <summary>Unless the storage keeps each write without a sync.</summary>
    WithoutSync,

    /// <summary>Only on some storage, such as one that can write a part of a page.</summary>
    OnSomeStorage,

    /// <summary>Only in some states of the server.</summary>
    Sometimes,
}

/// <param name="Remedy">Whole sentences that name the setting.</param>
internal sealed record Risk(LossOfCommits Loss, string Remedy);

/// <summary>Weighs the settings of a server, of which the user may vouch for those that the storage can make safe.</summary>
internal sealed class DurabilityRisks(PluginSection plugin)
{
    public const string TrustSetting = "trust-storage";

    public bool TrustsStorage { get; } =
        new SettingReader(plugin.Config.WithFallback($"{TrustSetting} = off"), plugin.Path).Flag(TrustSetting);

    public static Finding NotDurable(string journal, string remedy) => Finding.No(IsDurable, Flaw.NotDurable,
        $"The journal {journal} is not durable, so a crash would lose acknowledged writes. This node does not vote with it. {remedy}");

    /// <summary>Returns null if no risk is left.</summary>
    public Finding? Weigh(string journal, IEnumerable<Risk> risks)
    {
        var left = risks.Where(risk => !(TrustsStorage && IsOfStorage(risk))).ToList();
        if (left.Count == 0)
            return null;
        var remedies = string.Join(' ', left.Select(risk => risk.Remedy));
        if (left.TrueForAll(IsOfStorage))
        {
            remedies += " If the storage is safe as it is, as that of some hosted databases, or if this is a test, set "
                + $"{plugin.Path}.{TrustSetting} = on or the option Database:TrustStorage instead.";
        }
        return left.Exists(risk => risk.Loss is LossOfCommits.Always or LossOfCommits.WithoutSync)
            ? NotDurable(journal, remedies)
            : Finding.No(IsDurable, Flaw.DurabilityAtRisk, $"The journal {journal} can lose acknowledged writes in a crash. {remedies}");
    }

    private static bool IsOfStorage(Risk risk) => risk.Loss is LossOfCommits.WithoutSync or LossOfCommits.OnSomeStorage;
}
