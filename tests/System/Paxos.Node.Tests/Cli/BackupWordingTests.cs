using Paxos.Actors;
using Paxos.Node.Cli;

namespace Paxos.Node.Tests.Cli;

public sealed class BackupWordingTests
{
    [Theory]
    [InlineData(true, "It ends the old sessions", "not affected")]
    [InlineData(false, "The old cluster and its clients are not affected", "ends the old")]
    public void Only_a_replacement_says_that_it_affects_the_old_cluster(bool replaces, string said, string unsaid)
    {
        var text = SuccessionOptions.Describe(new RestoreOptions { Replace = replaces }, replaces ? null : "trial");

        Assert.Contains(said, text);
        Assert.DoesNotContain(unsaid, text);
    }

    [Theory]
    [InlineData(false, "which were pending or no longer hosted: shop, stock.")]
    [InlineData(true, "which were not running on its node: shop, stock.")]
    public void The_warning_of_omitted_groups_names_the_cause(bool isLastCopy, string expected) =>
        Assert.EndsWith(expected, BackupCommand.OmissionWarning(["shop", "stock"], isLastCopy));
}
