using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors.Exceptions;
using Paxos.Durations;

namespace Paxos.Hosting.Tests;

/// <summary>Options only pass their durations on. SettingDurationSpec starts nodes with the resulting settings.</summary>
[Trait("Tier", "ci")]
public sealed class DurationOptionTests
{
    [Fact]
    public void Every_duration_becomes_its_setting_or_is_refused_by_name()
    {
        var rows =
            from type in typeof(PaxosOptions).Assembly.ExportedTypes
            from option in ExtremeDurations.PropertiesOf(type)
            from value in ExtremeDurations.All
            select (type, option, value);

        Assert.NotEmpty(rows);
        foreach (var (type, option, value) in rows)
        {
            var options = Activator.CreateInstance(type)!;
            type.GetProperty(option)!.SetValue(options, value);
            var setting = System.Text.Json.JsonNamingPolicy.KebabCaseLower.ConvertName(option);
            try
            {
                Assert.Equal(FormattableString.Invariant($"{value.TotalMilliseconds}ms"), SectionOf(options).GetString(setting));
                Assert.False(options is PaxosLeaseOption && value < TimeSpan.Zero, "Akka.NET would not name the setting.");
            }
            catch (PaxosConfigurationException e)
            {
                Assert.Contains(setting, e.Message);
            }
        }
    }

    private static Config SectionOf(object options) => options switch
    {
        PaxosOptions node => ConfigurationFactory.ParseString(node.ToHocon()).GetConfig("paxos"),
        PaxosClientOptions client => ConfigurationFactory.ParseString(client.ToHocon()).GetConfig("paxos.client"),
        PaxosHealingOptions healing => SectionOf(new PaxosOptions { Healing = healing }).GetConfig("healing"),
        PaxosLeaseOption lease => new AkkaConfigurationBuilder(new ServiceCollection(), "test")
            .WithPaxosLease(lease).Configuration.Value.GetConfig(lease.ConfigPath),
        _ => throw new NotSupportedException($"Add {options.GetType().Name} to this test."),
    };
}
