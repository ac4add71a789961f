using System.Collections.Immutable;

namespace Paxos.Protocol;

/// <summary>The canonical form of a list of members.</summary>
internal static class MemberFormat
{
    public static void Write(CanonicalWriter writer, ReadOnlySpan<Member> members)
    {
        writer.Number((ulong)members.Length);
        foreach (var member in members)
        {
            writer.Node(member.Id);
            writer.Incarnation(member.Incarnation);
        }
    }

    public static ImmutableArray<Member> Read(ref CanonicalReader reader)
    {
        var members = new Member[reader.Count(leastBytes: 17)];
        for (var i = 0; i < members.Length; i++)
            members[i] = new Member(reader.Node(), reader.Incarnation());
        return [.. members];
    }
}
