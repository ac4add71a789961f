// A hash function does no I/O.
#pragma warning disable RS0030
using System.Globalization;
using System.IO.Hashing;
using System.Text;

namespace Paxos.Protocol.Registers;

/// <summary>Maps keys to the groups of the registers. The mapping must never change, because the keys' data would be lost.</summary>
/// <param name="Segments">Only this many leading segments of a key choose its group. 0: the whole key.</param>
internal readonly record struct KeyLayout(int Groups, int Segments = 0)
{
    public const int MaxSegments = 16;

    public static implicit operator KeyLayout(int groups) => new(groups);

    /// <summary>Reads the text of <see cref="ToString"/>. Returns null if it is invalid.</summary>
    public static KeyLayout? Parse(string text) => Array.ConvertAll(text.Split('/'), Number) switch
    {
        [{ } groups] => new KeyLayout(groups),
        [{ } groups, { } segments] => new KeyLayout(groups, segments),
        _ => null,
    };

    public int GroupOf(string key) =>
        Groups == 1 ? 0 : (int)(XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(key, 0, HashedLength(key) ?? key.Length)) % (ulong)Groups);

    /// <summary>Returns the group of all keys with the prefix, or null if they may be in any group.</summary>
    public int? GroupOfPrefix(string prefix) => Groups == 1 || HashedLength(prefix) is not null ? GroupOf(prefix) : null;

    /// <summary>Returns the group of a valid command, or null if every group must apply it.</summary>
    /// <exception cref="ArgumentException">The keys of a transaction are in different groups.</exception>
    public int? GroupOf(RegisterCommand command)
    {
        // Any group may know the idempotency key of an empty attempt.
        if (Groups == 1 || command is RegisterCommand.OfManyKeys or { IsAttempt: true, Key: "" })
            return GroupOfPrefix(command.Key);
        var group = GroupOf(command.Key);
        foreach (var key in (command as RegisterCommand.Transaction)?.Keys ?? [])
        {
            if (GroupOf(key) != group)
            {
                throw new ArgumentException(
                    $"The keys '{command.Key}' and '{key}' are in different groups (paxos.registers.groups), and a transaction is atomic only in one. {Advice}");
            }
        }
        return group;
    }

    /// <summary>Tells a user how keys stay in one group.</summary>
    public string Advice => Segments == 0
        ? "A new cluster keeps related keys in one group with paxos.registers.group-segments."
        : $"Keys are in one group if they share a prefix like '{string.Concat(Enumerable.Repeat("name/", Segments))}', including its last slash "
            + $"(paxos.registers.group-segments = {Segments}).";

    /// <summary>The form in files. A version that does not know segments refuses a file that has them.</summary>
    public override string ToString() => Segments == 0 ? $"{Groups}" : $"{Groups}/{Segments}";

    private static int? Number(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    // Null: the text has too few slashes, or whole keys are hashed.
    private int? HashedLength(string text)
    {
        for (int at = 0, left = Segments; left > 0 && at < text.Length; at++)
        {
            if (text[at] == '/' && --left == 0)
                return at;
        }
        return null;
    }
}
