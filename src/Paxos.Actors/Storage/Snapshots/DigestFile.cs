using System.Globalization;
using System.Text;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Storage;

/// <summary>What a replica has computed, and with which code.</summary>
/// <param name="Runtime">The version of .NET.</param>
/// <param name="Build">The id of the compiled assembly that has the machine's class.</param>
internal sealed record RecordedDigest(ReplicaPrint Print, Version Runtime, Guid Build);

/// <summary>Keeps the <see cref="RecordedDigest"/> of one group across restarts.</summary>
/// <remarks>
/// Invariant: every content that the file has ever had stays true, because a replica applies only chosen entries. So it needs no sync. If
/// it is missing, old or damaged, it proves less.
/// </remarks>
internal sealed class DigestFile(string path)
{
    private const string NoHash = "-";

    public string Path => path;

    /// <summary>Returns null if the file is missing, damaged or unreadable.</summary>
    public RecordedDigest? Read()
    {
        byte[] bytes = [];
        if (File.Exists(path))
            CleanUp.Try(() => bytes = File.ReadAllBytes(path));
        return Parse(Encoding.UTF8.GetString(bytes).Split('\n')[0]) is { } found && bytes.AsSpan().StartsWith(Encode(found)) ? found : null;
    }

    /// <summary>Returns false if the disk has refused the write.</summary>
    public bool TryWrite(RecordedDigest record) => CleanUp.Try(() => PrivateFiles.Overwrite(path, Encode(record)));

    public void Delete() => CleanUp.Try(() => File.Delete(path));

    private static byte[] Encode(RecordedDigest record) => ChecksummedText.Encode(string.Create(
        CultureInfo.InvariantCulture,
        $"{record.Print.Slot} {record.Print.Digest} {record.Print.StateHash?.ToString(CultureInfo.InvariantCulture) ?? NoHash} "
        + $"{record.Runtime} {record.Build:N}\n"));

    // The checksum refuses a file with a wrong number.
    private static RecordedDigest? Parse(string line) =>
        line.Split(' ') is [var slot, var digest, var hash, var version, var id]
        && Version.TryParse(version, out var runtime) && Guid.TryParse(id, out var build)
            ? new RecordedDigest(new ReplicaPrint(Number(slot) ?? 0, Number(digest) ?? 0, Number(hash)), runtime, build)
            : null;

    private static ulong? Number(string text) => ulong.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
