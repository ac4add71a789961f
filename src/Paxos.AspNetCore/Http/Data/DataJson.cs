using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Decisions;
using Paxos.Actors.Json;
using Paxos.Actors.Registers;
using Paxos.Coordination;

namespace Paxos.AspNetCore.Http;

/// <summary>The documents of the routes for registers, sessions, decisions, locks and lists.</summary>
[JsonSerializable(typeof(RegisterDocument))]
[JsonSerializable(typeof(RangeDocument))]
[JsonSerializable(typeof(TransactionDocument))]
[JsonSerializable(typeof(RegisterTransactionResult))]
[JsonSerializable(typeof(SessionPage))]
[JsonSerializable(typeof(DeletedDocument))]
[JsonSerializable(typeof(SessionDocument))]
[JsonSerializable(typeof(DecisionPage))]
[JsonSerializable(typeof(RetirementDocument))]
[JsonSerializable(typeof(LeasePage))]
[JsonSerializable(typeof(LockDocument))]
[JsonSerializable(typeof(ReleasedDocument))]
[JsonSerializable(typeof(EndedDocument))]
internal sealed partial class DataJson : JsonSerializerContext
{
    public static DataJson Http { get; } =
        new(new JsonSerializerOptions(AdminJson.Plain(indented: false)) { Converters = { new Base64InPieces() } });

    /// <summary>Leaves out fields that are null.</summary>
    public static DataJson Compact { get; } =
        new(new JsonSerializerOptions(AdminJson.Plain(indented: false)) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull });

    /// <summary>Refuses unknown and repeated fields.</summary>
    public static DataJson Strict => field ??= new(new JsonSerializerOptions(PlainJson.NewOptions())
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        PropertyNameCaseInsensitive = true,
        NumberHandling = JsonNumberHandling.AllowReadingFromString,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
        AllowTrailingCommas = true,
        ReadCommentHandling = JsonCommentHandling.Skip,
    });

    /// <summary>Writes the response of a <see cref="Handler"/>.</summary>
    public static async Task<Problem?> AnswerAsync<T>(HttpContext context, T document, JsonTypeInfo<T> type)
    {
        await context.Response.WriteAsJsonAsync(document, type, cancellationToken: context.RequestAborted);
        return null;
    }
}
