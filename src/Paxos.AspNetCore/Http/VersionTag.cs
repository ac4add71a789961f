using System.Globalization;

namespace Paxos.AspNetCore.Http;

/// <summary>Converts versions to and from entity tags.</summary>
internal static class VersionTag
{
    public static string Of(ulong version) => string.Create(CultureInfo.InvariantCulture, $"\"{version}\"");

    /// <summary>Returns null if no register can have such a tag.</summary>
    public static ulong? Parse(string? tag) =>
        tag is ['"', .. var digits, '"'] && ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var version) && version > 0
            ? version
            : null;
}
