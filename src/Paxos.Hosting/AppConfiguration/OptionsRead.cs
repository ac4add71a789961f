using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>One run of the code that creates options. Its thread sees one revision, because the binder reads one key at a time.</summary>
internal sealed class OptionsRead
{
    private readonly OptionsRead? outer = Current;
    private readonly ConfigurationRevision revision;
    private object? result;

    /// <param name="newest">The revision for this run, and for other options that its code asks for.</param>
    /// <param name="instead">Replaces the newest revision in this run, but not in nested runs, whose options may be cached.</param>
    public OptionsRead(ConfigurationRevision newest, ConfigurationRevision? instead = null) =>
        (Newest, revision, IsKept) = (newest, instead ?? newest, outer?.IsKept ?? false);

    [field: ThreadStatic]
    public static OptionsRead? Current { get; private set; }

    public ConfigurationRevision Newest { get; }

    public BindingCheck? Check { get; init; }

    /// <summary>True if no reload replaces the result.</summary>
    public bool IsKept { get; init; }

    /// <summary>The paths that the run has read, of those that registers can set.</summary>
    public PathSet Paths { get; } = new();

    /// <summary>True if the run, or one inside it, has read a path whose value is unknown.</summary>
    public bool SawDefaults { get; set; }

    public Exception? Failure { get; private set; }

    /// <summary>The result of the run. It throws the failure, if there is one.</summary>
    public object Result
    {
        get
        {
            if (Failure is not null)
                ExceptionDispatchInfo.Throw(Failure);
            return result!;
        }
    }

    [SuppressMessage("Design", "CA1031", Justification = "Result throws it again.")]
    public OptionsRead Run(Func<object> create)
    {
        Current = this;
        try
        {
            result = create();
        }
        catch (Exception e)
        {
            Failure = e;
        }
        Current = outer;
        outer?.SawDefaults |= SawDefaults;
        return this;
    }

    /// <summary>Notes the path, and returns the revision to read it from.</summary>
    public ConfigurationRevision Enter(string path)
    {
        Paths.Add(path);
        return revision;
    }
}
