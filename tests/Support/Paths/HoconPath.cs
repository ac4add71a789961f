namespace Paxos.Paths;

public static class HoconPath
{
    /// <summary>Returns a path for a quoted string of HOCON, in which the backslashes of Windows would begin escapes.</summary>
    public static string Of(string path) => path.Replace('\\', '/');
}
