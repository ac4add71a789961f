using System.Collections;
using Paxos.Node.Hosting;

namespace Paxos.Node.Tests.NodeSettings;

public sealed class ForeignVariablesTests
{
    [Theory]
    [InlineData("PAXOS__DATABASE__CONNECTIONSTRING", "Host=db;Password=secret", true)]
    [InlineData("PAXOS__JOURNAL", "Segments", true)]
    [InlineData("Paxos__Journal", "Segments", true)]
    [InlineData("PAXOS__WAITUNTILREADY", "true", true)]
    [InlineData("PAXOS__INSECURE", "true", true)]
    [InlineData("PAXOS__AUTOJOIN", "true", true)]
    [InlineData("PAXOS__INSECURE", "http", false)]
    [InlineData("PAXOS__JOURNAL__CONNECTION_STRING", "Host=db", false)]
    [InlineData("PAXOS__MEMBERS", "a=127.0.0.1:1", false)]
    [InlineData("PAXOS__NODE", "a", false)]
    [InlineData("PAXOS_ENDPOINTS", "127.0.0.1:1", false)]
    public void A_variable_that_a_node_would_refuse_is_ignored_with_a_warning(string name, string value, bool isForeign)
    {
        var warnings = new List<string>();

        var foreign = ForeignVariables.In(new Hashtable { [name] = value }, warnings.Add, isForUp: true);

        Assert.Equal(isForeign ? [name] : [], foreign);
        Assert.Equal(isForeign, warnings.Exists(warning => warning.EndsWith(name, StringComparison.Ordinal)));
    }
}
