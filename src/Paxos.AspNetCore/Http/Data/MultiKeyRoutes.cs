using Paxos.Actors.Reception;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;

namespace Paxos.AspNetCore.Http;

/// <summary>Serves transactions, prefix deletes and sessions.</summary>
/// <param name="ofMember">The registers of this process's node, because a client cannot list the sessions.</param>
internal sealed class MultiKeyRoutes(Func<ReplicatedRegisters> registers, Func<ReplicatedRegisters> ofMember)
{
    public const string Transactions = "/v1/transactions";
    public const string Sessions = "/v1/sessions";
    public const string Fences = "/v1/fences";
    public const int DefaultTimeoutSeconds = 15;

    // The objects of one check or step, with its result. The reserve of a connection covers those of a short transaction.
    private const int ItemBytes = 256;
    private const int FreeItems = 3 * RegisterTransaction.MaxItems;

    private static readonly RequestInputs Keyed = new([], RepeatHeaders.WithKey);
    private static readonly RequestInputs OfPrefix = Keyed with { Parameters = ["prefix", "all"] };

    /// <param name="all">The resource of all registers.</param>
    public void Map(IEndpointRouteBuilder app, Resource all)
    {
        all.Delete(context => DeleteAsync(context, StoreOf(context).DeletePrefixAsync), OfPrefix);
        Resource.Map(app, Fences, Rule.CurrentUser).Delete(context => DeleteAsync(context, StoreOf(context).ForgetFencingTokensAsync), OfPrefix);
        Resource.Map(app, Transactions, Rule.CurrentUser).Post(TransactAsync, Keyed with { TakesBody = true });
        Resource.Map(app, Sessions, Rule.CurrentUser)
            .GetAndHead(ListAsync, RequestInputs.Query("after", "limit"))
            .Post(OpenAsync, RequestInputs.Query("timeout"));
        Resource.Map(app, Sessions + "/", Rule.CurrentUser).Put(RenewAsync).Delete(CloseAsync, Keyed);
    }

    private static async Task<Problem?> DeleteAsync(HttpContext context, Func<string, string?, CancellationToken, Task<long>> delete)
    {
        var prefix = RequestTarget.Parameter(context, "prefix") ?? "";
        var isAll = QueryValues.Flag(context, "all");
        if (prefix.Length == 0 && !isAll)
            return Problem.BadRequest("The prefix is empty. To delete everything, add all=true.");
        var count = await delete(prefix, RegisterInputs.IdempotencyKey(context), context.RequestAborted);
        return await DataJson.AnswerAsync(context, new DeletedDocument(count), DataJson.Http.DeletedDocument);
    }

    private static ulong SessionOf(HttpContext context) => RegisterInputs.Number("session", RequestTarget.Rest(context));

    private ReplicatedRegisters StoreOf(HttpContext context) =>
        Caller.Restrict(context, registers()).With(RepeatHeaders.OptionsOf(context));

    private async Task<Problem?> TransactAsync(HttpContext context)
    {
        if (await RequestBody.ReadAsync(context, TransactionDocument.MaxBytes) is not { } body)
            return Problem.TransactionTooLarge(TransactionDocument.MaxBytes);
        var transaction = TransactionDocument.Parse(body);
        var (key, memory) = (RegisterInputs.IdempotencyKey(context), RequestMemory.Of(context));
        // The items of a long transaction, and their results, need several times the memory of their text.
        var itemBytes = ItemBytes * Math.Max(0, transaction.If.Count + transaction.Then.Count + transaction.Else.Count - FreeItems);
        // A refusal says that nothing was applied, so the answer needs its room before the transaction is proposed.
        if (itemBytes + await TransactionReads.EstimateAsync(registers(), transaction, context.RequestAborted) is > 0 and var expected)
            memory.Reserve(body.Length + expected);
        var result = await StoreOf(context).TransactAsync(transaction, key, context.RequestAborted);
        var readBytes = itemBytes + result.Results.Sum(found => found.Value?.Length ?? 0);
        if ((result.Succeeded ? transaction.Then : transaction.Else).Any(step => step.IsWrite))
            memory.ReserveForApplied(readBytes);
        else
            memory.Reserve(readBytes);
        return await DataJson.AnswerAsync(context, result, DataJson.Http.RegisterTransactionResult);
    }

    private async Task<Problem?> ListAsync(HttpContext context)
    {
        CallerCheck.Demand(Caller.Of(context)?.User, Access.Admin, "", isPrefix: true);
        var after = RequestTarget.Parameter(context, "after") is { } id and not ("" or "0") ? RegisterInputs.Number("after", id) : 0;
        var limit = Math.Min(RegisterInputs.Limit(context), SessionPage.MaxItems);
        var page = SessionPage.Of(await ofMember().Calls.ListSessionsAsync(after, limit + 1, context.RequestAborted), limit);
        RequestMemory.Of(context).Reserve(page.Items.Sum(session => session.Keys.Sum(key => key.Length)));
        return await DataJson.AnswerAsync(context, page, DataJson.Http.SessionPage);
    }

    private async Task<Problem?> OpenAsync(HttpContext context)
    {
        var text = RequestTarget.Parameter(context, "timeout");
        if ((text is null ? DefaultTimeoutSeconds : QueryValues.Seconds(text)) is not ({ } seconds and >= 1 and <= TimeSpan.SecondsPerDay))
            return Problem.BadRequest($"timeout: '{Excerpt.Of(text)}' must be a duration between 1 second and 1 day.");
        var id = await StoreOf(context).CreateSessionAsync((ulong)Math.Ceiling(seconds * TimeSpan.MillisecondsPerSecond), context.RequestAborted);
        context.Response.StatusCode = StatusCodes.Status201Created;
        context.Response.Headers.Location = $"{context.Request.PathBase}{Sessions}/{id}";
        return await DataJson.AnswerAsync(context, new SessionDocument(id), DataJson.Http.SessionDocument);
    }

    private async Task<Problem?> RenewAsync(HttpContext context)
    {
        var id = SessionOf(context);
        await StoreOf(context).RenewSessionAsync(id, context.RequestAborted);
        return await DataJson.AnswerAsync(context, new SessionDocument(id), DataJson.Http.SessionDocument);
    }

    private async Task<Problem?> CloseAsync(HttpContext context)
    {
        var count = await StoreOf(context).CloseSessionAsync(SessionOf(context), RegisterInputs.IdempotencyKey(context), context.RequestAborted);
        return await DataJson.AnswerAsync(context, new DeletedDocument(count), DataJson.Http.DeletedDocument);
    }
}
