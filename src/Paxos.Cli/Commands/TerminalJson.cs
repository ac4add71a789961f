using System.Text.Json.Serialization;

namespace Paxos.Cli.Commands;

[JsonSerializable(typeof(DecideReport))]
[JsonSerializable(typeof(WaitReport))]
[JsonSerializable(typeof(IReadOnlyList<EndpointStatus>))]
[JsonSerializable(typeof(BallotDocument))]
[JsonSerializable(typeof(RangeDocument))]
[JsonSerializable(typeof(RegisterReport))]
[JsonSerializable(typeof(WriteReport))]
[JsonSerializable(typeof(WatchReport))]
[JsonSerializable(typeof(ConfigurationDocument))]
[JsonSerializable(typeof(LeaderDocument))]
[JsonSerializable(typeof(HealingDocument))]
[JsonSerializable(typeof(PauseDocument))]
[JsonSerializable(typeof(AcceptedDocument))]
[JsonSerializable(typeof(InitDocument))]
[JsonSerializable(typeof(TokenReport))]
[JsonSerializable(typeof(CountReport))]
[JsonSerializable(typeof(DeletePreviewReport))]
[JsonSerializable(typeof(HealthReport[]))]
[JsonSerializable(typeof(BackupReport))]
[JsonSerializable(typeof(UsersDocument))]
internal sealed partial class TerminalJson : JsonSerializerContext
{
    public static TerminalJson Indented { get; } = new(AdminJson.Plain(indented: true));

    public static TerminalJson Line { get; } = new(AdminJson.Plain(indented: false));
}
