using System.Reflection;
using Paxos.Actors;
using Paxos.Hosting;

namespace Paxos.Examples.Tests;

/// <summary>The map of the API has every option, and names only what exists.</summary>
public sealed class ApiMapTests
{
    private static readonly string Page = Manual.Today.Read("docs/reference/api.md");

    [Fact]
    public void Each_name_is_in_its_namespace_and_package()
    {
        Assert.NotEmpty(Rows("| ["));
        Assert.All(Rows("| ["), row =>
        {
            var types = Assembly.Load(row[3].Single()).GetExportedTypes().Where(type => type.Namespace == row[2].Single());
            var names = types.SelectMany(type => type.GetMethods().Select(method => method.Name).Append(type.Name.Split('`')[0]));
            Assert.Empty(row[1].SelectMany(name => name.Split('.')).Except(names));
        });
    }

    [Fact]
    public void Each_option_is_listed_with_a_setting_that_exists()
    {
        var options = Rows("| `");

        Assert.Equal(typeof(PaxosOptions).GetProperties().Select(each => each.Name).Order(), options.SelectMany(row => row[0]).Order());
        Assert.All(typeof(PaxosClientOptions).GetProperties(), option => Assert.Contains($"`{option.Name}`", Page));
        Assert.All(
            options.SelectMany(row => row[1]).Where(setting => setting.StartsWith("paxos.", StringComparison.Ordinal)),
            setting => Assert.True(PaxosExtension.DefaultConfig().HasPath(setting) || setting == "paxos.members", "It has no default."));
    }

    // Each cell is the list of its code spans.
    private static List<string[][]> Rows(string start) =>
    [
        .. from line in Page.Split('\n')
           where line.StartsWith(start, StringComparison.Ordinal)
           select Array.ConvertAll(line.Split('|')[1..], cell => cell.Split('`').Where((_, index) => index % 2 == 1).ToArray()),
    ];
}
