using System.Security.Cryptography;
using Akka.Configuration;
using Akka.Event;

namespace Paxos.Remoting.Security;

/// <summary>
/// A file or a directory with certificates. It is read again for each new connection, so a renewed certificate needs no restart. If the new
/// content is damaged, the earlier one stays in use. Only one thread at a time may use it.
/// </summary>
internal sealed class RenewedFile<T>(string path, Func<IReadOnlyList<CertificateFile>, T> parse, ILoggingAdapter log)
    where T : class
{
    // What the files contained at the last attempt, even if they were damaged.
    private List<CertificateFile> files = [];
    private T? parsed;
    private bool isDamaged;

    /// <summary>Why the earlier content is still in use, or null.</summary>
    public string? Problem { get; private set; }

    /// <summary>The same object until the content changes.</summary>
    /// <exception cref="ConfigurationException">The first attempt to read the file failed.</exception>
    public T Current
    {
        get
        {
            try
            {
                Refresh();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
            {
                // Without an inner exception, because some callers show only the innermost one.
                if (parsed is null)
                    throw new ConfigurationException($"The {Kind} {path} cannot be used for TLS. {e.Message}");
                var problem = $"The new {Kind} {path} cannot be used for TLS. Its earlier content stays in use. {e.Message}";
                if (problem != Problem)
                    log.Error("{0}", problem);
                Problem = problem;
            }
            return parsed!;
        }
    }

    private string Kind => Directory.Exists(path) ? "directory" : "file";

    private static bool IsSame(CertificateFile one, CertificateFile other) => one.Content.AsSpan().SequenceEqual(other.Content);

    // Compares the contents and not the times. If the path contains a link, as in Kubernetes, a new file may have the same time.
    private void Refresh()
    {
        var now = CertificateFile.ReadAll(path);
        if (parsed is null || now.Count != files.Count || !now.Zip(files, IsSame).All(isSame => isSame))
        {
            (files, isDamaged) = (now, true);
            (parsed, isDamaged) = (parse(now), false);
        }
        if (!isDamaged)
            Problem = null;
    }
}
