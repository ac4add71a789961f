namespace Paxos.Cli.Client;

internal static class StorageTroubles
{
    /// <summary>Returns why the node cannot write, or null. Only that reason of a group is also a notice.</summary>
    /// <remarks>Such a node never reports that it is settled, so it cannot say whether a change of the members is done.</remarks>
    public static string? StorageTrouble(this StatusDocument status) =>
        status.Groups is [{ Reason: { } reason }, ..] && status.Notices?.Contains(reason) == true ? reason : null;
}
