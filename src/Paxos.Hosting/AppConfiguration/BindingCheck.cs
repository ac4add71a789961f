using System.Diagnostics;
using System.Reflection;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Configuration;

namespace Paxos.Hosting.AppConfiguration;

internal enum FaultKind
{
    /// <summary>The value is wrong wherever it is read.</summary>
    Value,

    /// <summary>Another register may mend it, such as one that has a missing parameter of a constructor.</summary>
    Context,

    Budget,
}

/// <param name="Register">Null: it is not known.</param>
internal sealed record ConfigurationFault(string Reason, RegisterId? Register, FaultKind Kind)
{
    /// <summary>For a fault of the context: the path below which a register may mend it.</summary>
    public string Scope { get; init; } = "";
}

/// <summary>Runs the code that binds options, and finds the values that it refuses, drops or ignores.</summary>
/// <remarks>
/// An app does not declare which type it binds at which path, so this class observes .NET's own binder. The binder asks for the value of a
/// path, and then for its children if the type takes no single value. It swallows the exceptions of items. BindingCheckSpec pins all this.
/// </remarks>
internal sealed class BindingCheck
{
    private const string AnyValue = "(a document)";

    private static readonly Assembly Binder = typeof(ConfigurationBinder).Assembly;

    // The frames between the binder and this class, or between the binder and a throw of its own.
    private static readonly Assembly[] Plumbing =
        [typeof(object).Assembly, typeof(Enumerable).Assembly, typeof(ConfigurationRoot).Assembly, typeof(BindingCheck).Assembly];

    private readonly PathSet? focus;
    private readonly HashSet<ConfigurationFault> faults = [];
    private readonly HashSet<Setting> singlesRead = [];
    private readonly Dictionary<SettingLayer, string> misfits = [];

    // Nulls, and documents of which no child was read. A second run shows whether the binder wants a single value there.
    private readonly Dictionary<string, SettingPlace> suspects = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, SettingPlace> unlisted = new(StringComparer.OrdinalIgnoreCase);
    private bool isSecondRun;
    private (string Path, SettingPlace? Place) last = ("", null);

    static BindingCheck() => AppDomain.CurrentDomain.FirstChanceException += OnException;

    private BindingCheck(PathSet? focus) => this.focus = focus;

    /// <summary>Returns the faults that the code has with one revision, and not with the other.</summary>
    /// <param name="newest">For other options that the code asks for.</param>
    /// <param name="focus">If the code is the binder alone, it can skip the items of collections that lie outside of these paths.</param>
    public static List<ConfigurationFault> Compare(
        Func<object> bind, ConfigurationRevision newest, ConfigurationRevision before, ConfigurationRevision after, PathSet? focus)
    {
        var faults = new BindingCheck(focus).Run(bind, newest, after);
        if (faults.Count == 0)
            return [];
        var known = new BindingCheck(focus).Run(bind, newest, before).Select(fault => (fault.Reason, fault.Register));
        return [.. faults.ExceptBy(known, fault => (fault.Reason, fault.Register))];
    }

    /// <summary>Returns the text that the reader gets instead of the value, or null.</summary>
    public string? OnValue(string path, SettingPlace place)
    {
        last = (path, place);
        if (place is { Exists: false, Misfit: { } misfit })
            misfits.TryAdd(misfit, path);
        if (isSecondRun)
        {
            if (!suspects.ContainsKey(path) || !IsCallOfBinder())
                return null;
            // Only a type that takes null takes an empty text.
            if (place.Top is { Setting.Children: null })
                return "";
            unlisted[path] = place;
            return AnyValue;
        }
        if (!place.Exists)
            return null;
        suspects.Remove(ConfigurationPath.GetParentPath(path) ?? "");
        if (place.Top is { IsSingle: true } single)
            singlesRead.Add(single.Setting);
        if (place.Top is not { Setting: { Children: null, Value: not null } } && focus?.Overlaps(path) != false)
            suspects[path] = place;
        return null;
    }

    /// <summary>Returns the keys that the reader gets instead of all, or null.</summary>
    public IEnumerable<string>? OnListing(string path, SettingPlace place, IEnumerable<string> earlier)
    {
        unlisted.Remove(path);
        if (!isSecondRun && place.Top is { IsSingle: true } single && IsCallOfBinder())
            faults.Add(WrongKind(single, path));
        // The binder reads no property of an object that has no child.
        if (isSecondRun && place.Top is { Setting: { IsArray: true, Children.Count: 0 } } && IsCallOfBinder())
            return ["0"];
        if (focus?.Covers(path) != false)
            return null;
        var steps = focus.StepsFrom(path).Where(key => place.HasChild(key) || earlier.Contains(key, StringComparer.OrdinalIgnoreCase));
        return steps.Concat(earlier.Concat(place.ChildKeys).Take(1));
    }

    private static void OnException(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (OptionsRead.Current?.Check is { } check && thrown.Exception is not OutOfMemoryException && IsCallOfBinder())
            check.OnFailure(thrown.Exception, scope: ConfigurationPath.GetParentPath(check.last.Path) ?? "");
    }

    private static bool IsCallOfBinder() => Binder == new StackTrace().GetFrames()
        .Select(frame => frame.GetMethod()?.DeclaringType?.Assembly)
        .FirstOrDefault(assembly => assembly is not null && !Plumbing.Contains(assembly));

    private static ConfigurationFault WrongKind(SettingLayer layer, string path) => new(
        $"It has {(layer.IsSingle ? "a single value" : "an array")}, but the options need an object or a collection for '{path}'.",
        layer.Register.Id,
        FaultKind.Value);

    private HashSet<ConfigurationFault> Run(Func<object> bind, ConfigurationRevision newest, ConfigurationRevision revision)
    {
        if (new OptionsRead(newest, revision) { Check = this, IsKept = false }.Run(bind).Failure is { } failure)
            OnFailure(failure, scope: "");
        if (suspects.Count > 0)
        {
            isSecondRun = true;
            new OptionsRead(newest, revision) { Check = this, IsKept = false }.Run(bind);
        }
        // Code that reads a single value and its children takes both forms.
        foreach (var (layer, path) in misfits.Where(misfit => !singlesRead.Contains(misfit.Key.Setting)))
            faults.Add(WrongKind(layer, path));
        foreach (var (path, place) in unlisted)
        {
            var reason = $"It has a document at '{path}', but the options need a single value.";
            faults.Add(new(reason, place.Top?.Register.Id, FaultKind.Value));
        }
        return faults;
    }

    private void OnFailure(Exception failure, string scope)
    {
        // The binder names the path of a value that it cannot convert.
        var culprit = failure.Message.Contains($"'{last.Path}'", StringComparison.Ordinal) ? last.Place?.Top : null;
        if (!isSecondRun)
        {
            var reason = (failure is TargetInvocationException { InnerException: { } cause } ? cause : failure).Message;
            faults.Add(new(reason, culprit?.Register.Id, culprit is null ? FaultKind.Context : FaultKind.Value) { Scope = scope });
        }
        else if (culprit is { Setting: { Children: null, Value: null } } empty)
        {
            faults.Add(new($"It has null at '{last.Path}', but the options need a value.", empty.Register.Id, FaultKind.Value));
        }
    }
}
