namespace Paxos.TestKit;

/// <summary>An assertion of a spec failed. Every test framework reports it as a failed test.</summary>
public sealed class SpecFailedException : Exception
{
    public SpecFailedException(string message)
        : base(message)
    {
    }

    internal SpecFailedException(string message, Exception cause)
        : base(message, cause)
    {
    }
}
