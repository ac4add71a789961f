using System.Security.Cryptography;
using System.Text;

namespace Paxos.Actors.Migrations;

/// <summary>The persistence ids of the old format of the decisions.</summary>
internal static class OldIds
{
    /// <summary>The role whose records list the names that have an acceptor.</summary>
    public const string NamesRole = "names";

    // The column has this length in SQL journals.
    private const int MaxLength = 255;

    /// <summary>Returns the id of a role that exists once for each decision.</summary>
    public static string WithName(string id, string name) =>
        // Names that are too long are hashed, and also names that begin with ~, so that no name looks like a hash.
        id.Length + 1 + name.Length <= MaxLength && name[0] != '~'
            ? $"{id}/{name}"
            : $"{id}/~{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))}";
}
