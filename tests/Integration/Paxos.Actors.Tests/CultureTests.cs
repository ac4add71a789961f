using System.Globalization;

namespace Paxos.Actors.Tests;

/// <summary>The step "specs-with-a-culture" would prove nothing if .NET ignored its variables.</summary>
public sealed class CultureTests
{
    [Fact]
    public void The_specs_run_with_the_expected_culture() =>
        Assert.Equal(Environment.GetEnvironmentVariable("EXPECTED_CULTURE") ?? "", CultureInfo.CurrentCulture.Name);
}
