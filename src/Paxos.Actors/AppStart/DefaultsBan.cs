namespace Paxos.Actors.AppStart;

/// <summary>Makes the app's code throw if it reads a setting whose registers are not loaded, so that it cannot keep a default.</summary>
/// <remarks>The ban follows the async flow until it is disposed. A timer that a constructor has started is not affected later.</remarks>
internal sealed class DefaultsBan : IDisposable
{
    private static readonly AsyncLocal<DefaultsBan?> Innermost = new();

    private readonly DefaultsBan? outer = Innermost.Value;
    private readonly bool coversRoot;
    private volatile bool hasEnded;

    /// <param name="coversRoot">False: the ban ignores a source without a section, which may set any key.</param>
    public DefaultsBan(bool coversRoot) => (this.coversRoot, Innermost.Value) = (coversRoot, this);

    /// <summary>The first banned read, or the first failure to create options, even if the app has caught the exception.</summary>
    public Exception? Failure { get; private set; }

    private static DefaultsBan? Current => Innermost.Value is { hasEnded: false } ban ? ban : null;

    /// <exception cref="InvalidOperationException">The read is banned.</exception>
    public static void OnRead(string? key, bool isRootSource)
    {
        if (Current is not { } ban || (isRootSource && !ban.coversRoot))
            return;
        var failure = new InvalidOperationException($"The setting '{key}' may come from registers that are not loaded yet.");
        OnFailure(failure);
        throw failure;
    }

    public static void OnFailure(Exception failure) => Current?.Failure ??= failure;

    public void Dispose() => (hasEnded, Innermost.Value) = (true, outer);
}
