using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>The options of one type and name that read registers, with their checks and their last valid revision.</summary>
internal abstract class FollowedOptions(string title, ConfigurationFeed feed, IServiceProvider services)
{
    private readonly Lock gate = new();
    private volatile Probe[] declared = [];

    // A probe that runs all setups. Null while the options have read only the paths of the declared setups.
    private volatile Probe? whole;
    private volatile bool isChecked = true;
    private volatile bool isBinderOnly;
    private volatile ConfigurationRevision? valid;
    private volatile string? problem;

    public string Title => title;

    private IEnumerable<Probe> Probes => whole is { } probe ? [.. declared, probe] : declared;

    public static FollowedOptions Of(Type type, string name, ConfigurationFeed feed, IServiceProvider services) =>
        (FollowedOptions)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(type), name, feed, services)!;

    public void Declare(DeclaredSetup setup, PathSet paths)
    {
        declared = [.. declared, new(setup.Bind, setup.IsBinder, paths)];
        // The app may have created the options before the start.
        if (whole?.Paths.Members.All(path => Array.Exists(declared, probe => probe.Paths.Covers(path))) == true)
            (whole, isChecked) = (null, true);
    }

    /// <summary>Returns the options of this run if they are valid, and otherwise those of the last valid revision.</summary>
    /// <param name="create">The code of the run. Each scope gets an object of its own, which may have values of that scope.</param>
    /// <param name="hasOnlyBinders">True if no code of the app changes or validates the options.</param>
    public object Judge(OptionsRead read, Func<object> create, bool hasOnlyBinders)
    {
        Learn(read.Paths);
        if (read.SawDefaults || read.Failure is OperationCanceledException)
            return read.Result;
        isBinderOnly = hasOnlyBinders;
        var (revision, unbound) = (read.Newest, FindUnbound(read.Newest));
        if ((unbound ?? read.Failure) is not { } failure)
        {
            lock (gate)
                valid = valid?.Number > revision.Number ? valid : revision;
            Report(revision, null);
            return read.Result;
        }
        if (valid is { } last && new OptionsRead(revision, last).Run(create) is { Failure: null } fallback)
        {
            Report(revision, $"The options {title} keep their last valid values. {failure.Message}");
            return fallback.Result;
        }
        // Any other exception may come from the scope, or from another source.
        if (unbound is not null || (valid is null && failure is OptionsValidationException))
            Report(revision, $"The options {title} have no valid values. {failure.Message}");
        return unbound is null ? read.Result : throw unbound;
    }

    public IEnumerable<ConfigurationFault> Check(ConfigurationRevision before, ConfigurationRevision after, PathSet changed) =>
        Probes.Where(probe => probe.Reads(changed))
            .SelectMany(probe => BindingCheck.Compare(probe.Bind, feed.Current, before, after, probe.IsBinder ? changed : null));

    public void Refresh(List<ConfigurationRevision> steps, PathSet changed)
    {
        if ((problem is null && (valid is null || isBinderOnly)) || !Probes.Any(probe => probe.Reads(changed)))
            return;
        foreach (var step in Enumerable.Reverse(steps).DefaultIfEmpty(feed.Current))
        {
            Create(step);
            if (valid?.Number >= step.Number)
                return;
        }
    }

    public string? WhyInvalid()
    {
        // Only a failure of the newest revision is reported, and a write may arrive during the validation.
        for (ConfigurationRevision? tried = null; declared is not [] && valid is null && tried?.Number != feed.Current.Number;)
            Create(tried = feed.Current);
        return valid is null ? problem : null;
    }

    /// <summary>Runs all setups, and no validator.</summary>
    protected abstract object Configure(IServiceProvider scope);

    /// <summary>Asks the app's factory, which calls <see cref="Judge"/>.</summary>
    protected abstract object Create(IServiceProvider scope);

    private void Create(ConfigurationRevision revision) => new OptionsRead(revision).Run(() => InScope(Create));

    private object InScope(Func<IServiceProvider, object> run)
    {
        using var scope = services.CreateScope();
        return run(scope.ServiceProvider);
    }

    private void Learn(PathSet paths)
    {
        if (paths.Members.All(path => Probes.Any(probe => probe.Paths.Covers(path))))
            return;
        lock (gate)
        {
            whole = new(() => InScope(Configure), IsBinder: false, new(paths.Members.Concat(whole?.Paths.Members ?? [])));
            isChecked = false;
        }
    }

    // A setup that is not declared is unknown until its first run, so the writes before that run were not checked against it.
    private InvalidOperationException? FindUnbound(ConfigurationRevision revision)
    {
        if (isChecked || whole is not { } probe)
            return null;
        if (BindingCheck.Compare(probe.Bind, revision, ConfigurationRevision.Empty, revision, focus: null) is [var fault, ..])
            return new InvalidOperationException($"{(fault.Register is { } id ? $"The register '{id.Key}' is bad. " : "")}{fault.Reason}");
        isChecked = true;
        return null;
    }

    private void Report(ConfigurationRevision revision, string? text)
    {
        if (revision.Number == feed.Current.Number && text != problem)
            feed.Problems.Set(this, ProblemKind.Bad, problem = text);
    }

    private sealed record Probe(Func<object> Bind, bool IsBinder, PathSet Paths)
    {
        public bool Reads(PathSet changed) => Paths.Members.Any(changed.Overlaps);
    }

    private sealed class Typed<T>(string name, ConfigurationFeed feed, IServiceProvider services)
        : FollowedOptions($"{typeof(T).Name} {name}".TrimEnd(), feed, services)
        where T : class
    {
        protected override object Configure(IServiceProvider scope) =>
            new OptionsFactory<T>(scope.GetServices<IConfigureOptions<T>>(), scope.GetServices<IPostConfigureOptions<T>>()).Create(name);

        protected override object Create(IServiceProvider scope) => scope.GetRequiredService<IOptionsFactory<T>>().Create(name);
    }
}
