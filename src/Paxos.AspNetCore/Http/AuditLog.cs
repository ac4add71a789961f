using Paxos.Actors.Exceptions;

namespace Paxos.AspNetCore.Http;

/// <summary>Logs who changed the members or the users, retired decisions, or ended a lock. Refused changes are not logged.</summary>
internal sealed class AuditLog(Action<string> log)
{
    /// <param name="what">Completes the sentence "User ann ...". Text that the client could choose must have no control characters.</param>
    /// <param name="hasChanged">Returns false if nothing was changed.</param>
    public async Task<T> RecordAsync<T>(HttpContext context, string what, Task<T> change, Func<T, bool> hasChanged)
    {
        var name = Caller.Of(context)?.User.Name ?? context.User.Identity?.Name;
        var who = name is null ? "A client without a name" : $"User {string.Concat(name.Select(c => char.IsControl(c) ? '?' : c))}";
        var line = $"{who} at {context.Connection.RemoteIpAddress} {what}";
        try
        {
            var result = await change;
            if (hasChanged(result))
                log($"{line}.");
            return result;
        }
        catch (Exception e) when (e is OutcomeUnknownException or OperationCanceledException)
        {
            log($"{line}, but the outcome is unknown.");
            throw;
        }
    }
}
