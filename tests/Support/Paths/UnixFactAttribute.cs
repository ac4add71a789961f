namespace Paxos.Paths;

/// <summary>A test of something that Windows does not have, such as file modes.</summary>
public sealed class UnixFactAttribute : FactAttribute
{
    public UnixFactAttribute() => Skip = OperatingSystem.IsWindows() ? "Windows has no such thing." : null;
}
