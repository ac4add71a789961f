using System.CommandLine;

namespace Paxos.Cli.Commands;

/// <summary>The commands that need only the HTTP API of a cluster. Both <c>paxos</c> and <c>paxosctl</c> have them.</summary>
internal static class HttpCommands
{
    public static Command[] Create() =>
    [
        InitCommand.Create(),
        DecideCommand.Create(),
        WaitCommand.Create(),
        RetireCommand.Create(),
        GetCommand.Create(),
        WriteCommands.Set(),
        WriteCommands.CompareAndSet(),
        WriteCommands.Delete(),
        TransactionCommand.Create(),
        SessionCommands.Create(),
        WatchCommand.Create(),
        LockCommand.Create(),
        EndCommand.Create(),
        ListCommand.Create(),
        StatusCommand.Create(),
        HealthCommand.Create(),
        MembersCommand.Create(),
        MembersCommand.Leader(),
        HealingCommand.Create(),
        AcceptResultsCommand.Create(),
        UsersCommand.Create(),
        BackupCommand.Create(),
    ];
}
