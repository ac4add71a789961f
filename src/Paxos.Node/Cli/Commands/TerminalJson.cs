using System.Text.Json.Serialization;
using Paxos.Node.Http;

namespace Paxos.Node.Cli;

[JsonSerializable(typeof(DecideReport))]
[JsonSerializable(typeof(WaitReport))]
[JsonSerializable(typeof(IReadOnlyList<EndpointStatus>))]
[JsonSerializable(typeof(BallotDocument))]
[JsonSerializable(typeof(BenchResult))]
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
[JsonSerializable(typeof(ImportReport))]
[JsonSerializable(typeof(TokenReport))]
[JsonSerializable(typeof(CountReport))]
[JsonSerializable(typeof(DeletePreviewReport))]
[JsonSerializable(typeof(HealthReport[]))]
[JsonSerializable(typeof(BackupReport))]
[JsonSerializable(typeof(UsersDocument))]
[JsonSerializable(typeof(DoctorReport))]
internal sealed partial class TerminalJson : JsonSerializerContext
{
    public static TerminalJson Indented { get; } = new(AdminJson.Plain(indented: true));

    public static TerminalJson Line { get; } = new(AdminJson.Plain(indented: false));
}
