using Paxos.Protocol;

namespace Paxos.Actors.Decisions;

/// <summary>
/// Checks names of decisions and keys of registers: 1 to 512 bytes of UTF-8, no NUL, no empty, "." or ".." segment between slashes.
/// </summary>
internal static class InstanceName
{
    public const int MaxBytes = TextRules.MaxNameBytes;

    /// <summary>Returns what is wrong with the name, or null.</summary>
    public static string? Problem(string? name) => TextRules.NameProblem("name", name);
}
