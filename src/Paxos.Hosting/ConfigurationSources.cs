using System.Reflection;
using Microsoft.Extensions.Configuration;

namespace Paxos.Hosting;

/// <summary>Finds the sources behind a section of an app's configuration.</summary>
internal static class ConfigurationSources
{
    /// <summary>Returns them in the order in which they were added. An app's own implementation of the interface has none.</summary>
    public static IEnumerable<IConfigurationProvider> Of(IConfiguration section) =>
        ((section as IConfigurationRoot ?? RootOf(section))?.Providers ?? []).SelectMany(source =>
            source is ChainedConfigurationProvider { Configuration: IConfigurationRoot inner } ? Of(inner) : [source]);

#pragma warning disable RS0030 // A section has no public way to its sources.
    private static IConfigurationRoot? RootOf(IConfiguration section) =>
        section.GetType().GetField("_root", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(section) as IConfigurationRoot;
#pragma warning restore RS0030
}
