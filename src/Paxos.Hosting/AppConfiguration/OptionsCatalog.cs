using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors.AppStart;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Knows the options of an app that read paths which registers can set. Other options never appear here.</summary>
internal sealed class OptionsCatalog(ConfigurationFeed feed, IServiceProvider services)
{
    private readonly ConcurrentDictionary<(Type Type, string Name), FollowedOptions> all = new();
    private readonly ConditionalWeakTable<Exception, object?> failures = [];

    public ConfigurationFeed Feed => feed;

    /// <summary>The token of the host's start, and then that of its stop.</summary>
    public CancellationToken ValidatorsToken { get; set; }

    // In a fixed order, so that a simulation repeats.
    private IEnumerable<FollowedOptions> All => all.Select(entry => entry.Value).OrderBy(options => options.Title, StringComparer.Ordinal);

    public FollowedOptions Follow(Type type, string name) =>
        all.GetOrAdd((type, name), _ => FollowedOptions.Of(type, name, feed, services));

    /// <summary>Runs each declared setup once without registers, to see which paths it reads.</summary>
    public void Discover(IServiceCollection registrations)
    {
        foreach (var setup in DeclaredSetups.In(registrations, services))
        {
            if (new OptionsRead(feed.Current, ConfigurationRevision.Empty).Run(setup.Bind).Paths is { Members.Count: > 0 } paths)
                Follow(setup.Options, setup.Name).Declare(setup, paths);
        }
    }

    /// <summary>Returns the faults of binding that a change would cause.</summary>
    public List<ConfigurationFault> Check(ConfigurationRevision before, ConfigurationRevision after, PathSet changed) =>
        [.. All.SelectMany(options => options.Check(before, after, changed))];

    /// <summary>Validates the changed options, also if the app does not ask for them, so that their last valid object is current.</summary>
    /// <param name="steps">The revisions since the last call, the oldest first.</param>
    public void Refresh(List<ConfigurationRevision> steps, PathSet changed)
    {
        foreach (var options in All)
            options.Refresh(steps, changed);
    }

    /// <summary>Returns why declared options have no valid object, or null.</summary>
    public string? WhyInvalid() => All.Select(options => options.WhyInvalid()).FirstOrDefault(why => why is not null);

    /// <summary>Notes an exception of options that read registers.</summary>
    public void OnFailure(Exception failure)
    {
        failures.TryAdd(failure, null);
        DefaultsBan.OnFailure(failure);
    }

    /// <summary>Returns true if a write to a register may mend the exception, and all others that it holds.</summary>
    public bool CanMend(Exception? e) => e is not null && (failures.TryGetValue(e, out _)
        || (e is AggregateException several ? several.InnerExceptions.All(CanMend) : CanMend(e.InnerException)));
}
