namespace Paxos.Paths;

/// <summary>A test of something that Windows does not have, such as file modes.</summary>
public sealed class UnixTheoryAttribute : TheoryAttribute
{
    public UnixTheoryAttribute() => Skip = OperatingSystem.IsWindows() ? "Windows has no such thing." : null;
}
