using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using Paxos.Actors.Registers;

namespace Paxos.AspNetCore.Http;

/// <summary>
/// The headers If-Match and If-None-Match of a request for a register (RFC 9110, section 13). Null: the header is missing.
/// </summary>
internal readonly record struct Preconditions(Preconditions.Tags? Match, Preconditions.Tags? NoneMatch)
{
    private const ulong Absent = 0;

    /// <exception cref="ArgumentException">A header is not <c>*</c> or a list of entity tags.</exception>
    public static Preconditions Of(HttpContext context) => new(
        Parse(context, HeaderNames.IfMatch, context.Request.Headers.IfMatch),
        Parse(context, HeaderNames.IfNoneMatch, context.Request.Headers.IfNoneMatch));

    /// <summary>Returns false if If-Match fails at this version. 0: the register does not exist.</summary>
    public bool Matches(ulong version) => Match?.Contain(version) ?? true;

    /// <summary>Returns true if If-None-Match fails at this version, because the client has it.</summary>
    public bool IsKnown(ulong version) => NoneMatch?.Contain(version) ?? false;

    /// <summary>
    /// Returns both headers as one condition, which the log evaluates when it applies the write. A read before the write could not do this,
    /// because a retry would read another version and so become another command.
    /// </summary>
    public Condition ForWrite() => (Match, NoneMatch) switch
    {
        (null, null) => Condition.None,
        (null, { IsAny: true }) => Condition.Absent,
        (_, { IsAny: true }) => Condition.OneOf([]),
        (null, { } unwanted) => Condition.NoneOf(unwanted.Versions),
        ({ IsAny: true }, var unwanted) => Condition.NoneOf([Absent, .. unwanted?.Versions ?? []]),
        ({ } wanted, var unwanted) => Condition.OneOf(wanted.Versions.Except(unwanted?.Versions ?? [])),
    };

    /// <summary>Like <see cref="ForWrite"/>. Only an existing register is deleted, so <c>If-Match: *</c> adds nothing to the command.</summary>
    public Condition ForDelete() => (Match is { IsAny: true } ? this with { Match = null } : this).ForWrite();

    private static Tags? Parse(HttpContext context, string header, StringValues given)
    {
        if (given.Count == 0)
            return null;
        var isNoneMatch = header == HeaderNames.IfNoneMatch;
        if (!EntityTagHeaderValue.TryParseStrictList(given, out var tags))
        {
            // For a read, a lost tag only costs the transfer of the value.
            var isRead = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
            if (!isRead || !isNoneMatch || !EntityTagHeaderValue.TryParseList(given, out tags))
            {
                throw new ArgumentException(
                    $"{header}: '{Excerpt.Of(given)}' is neither * nor a list of ETags. Write each in quotes, like \"17\".");
            }
            RequestInputs.Warn(context, $"A part of {header} was ignored, because it is no ETag in quotes.");
        }
        if (!isNoneMatch && tags.Any(tag => tag.IsWeak))
            RequestInputs.Warn(context, $"A weak ETag never matches in {header}. Remove the W/ that a proxy may have added.");
        // If-Match compares strongly, and If-None-Match weakly. A tag that is no version matches nothing.
        var versions = tags.Where(tag => isNoneMatch || !tag.IsWeak).Select(tag => VersionTag.Parse(tag.Tag.Value)).OfType<ulong>();
        return new Tags(tags.Any(tag => tag.Tag == "*"), [.. versions]);
    }

    /// <param name="IsAny">The header is <c>*</c>.</param>
    internal sealed record Tags(bool IsAny, IReadOnlyList<ulong> Versions)
    {
        public bool Contain(ulong version) => IsAny ? version != Absent : Versions.Contains(version);
    }
}
