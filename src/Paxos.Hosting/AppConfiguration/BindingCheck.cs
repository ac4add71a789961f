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
/// path, and then for its children if the type takes no single value. If there are any, it lists them again for a collection, or asks for
/// the properties of an object. It swallows the exceptions of items. BindingCheckSpec pins all this.
/// <para>
/// The check binds the options that read the changed paths, and counts only the faults that the earlier settings lack. If the setup only
/// calls the binder, it sees no other items of a collection than the changed ones. An exception of the binder counts even if a setup
/// catches it, because the check observes first-chance exceptions. A document is bad for a type that also converts from a string, unless
/// the binder reads one of its children.
/// </para>
/// </remarks>
internal sealed class BindingCheck
{
    private const string AnyValue = "(a document)";
    private const string AnyChild = "0";

    private static readonly Assembly Binder = typeof(ConfigurationBinder).Assembly;

    private readonly PathSet? focus;
    private readonly HashSet<ConfigurationFault> faults = [];
    private readonly HashSet<Setting> singlesRead = [];
    private readonly Dictionary<SettingLayer, string> misfits = [];

    // Nulls, and documents of which no child was read. In a second run they get a made-up value, which shows what the reader wants.
    private readonly HashSet<string> suspects = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> listed = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> searched = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, SettingPlace> unlisted = new(StringComparer.OrdinalIgnoreCase);
    private bool hasListedSingle;
    private bool isSecondRun;
    private (string Path, SettingPlace? Place, bool IsListing) last = ("", null, false);

    static BindingCheck() => AppDomain.CurrentDomain.FirstChanceException += OnException;

    private BindingCheck(PathSet? focus) => this.focus = focus;

    private bool IsOnlyBinder => focus is not null;

    /// <summary>Returns the faults that the code has with one revision, and not with the other.</summary>
    /// <param name="newest">For other options that the code asks for.</param>
    /// <param name="focus">Null unless the code is the binder alone. It then skips the items of collections outside of these paths.</param>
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
        var parent = ConfigurationPath.GetParentPath(path) ?? "";
        if (WasJustListed(parent) is { } single && ConfigurationPath.GetSectionKey(path) != AnyChild)
            faults.Add(WrongKind(single, parent));
        last = (path, place, IsListing: false);
        if (place is { Exists: false, Misfit: { } misfit })
            misfits.TryAdd(misfit, path);
        if (isSecondRun)
            return suspects.Contains(path) ? MakeUpValue(path, place) : null;
        unlisted.Remove(parent);
        if (!place.Exists)
        {
            if (suspects.Contains(parent))
                searched.Add(parent);
            return null;
        }
        suspects.Remove(parent);
        if (place.Top is { IsSingle: true } top)
            singlesRead.Add(top.Setting);
        // Code from the binder's source generator does not list the children of a path for which it wants a single value.
        if (!IsOnlyBinder && place.Top is { Setting.Children.Count: > 0 } && !listed.Contains(path))
            unlisted[path] = place;
        if (place.Top is not { Setting: { Children: null, Value: not null } } && focus?.Overlaps(path) != false)
            suspects.Add(path);
        return null;
    }

    /// <summary>Returns the keys that the reader gets instead of all, or null.</summary>
    public IEnumerable<string>? OnListing(string path, SettingPlace place, IEnumerable<string> earlier)
    {
        if (WasJustListed(path) is { } again)
            faults.Add(WrongKind(again, path));
        listed.Add(path);
        var followsValue = !last.IsListing && path.Equals(last.Path, StringComparison.OrdinalIgnoreCase);
        last = (path, followsValue ? place : null, IsListing: true);
        unlisted.Remove(path);
        if (place.Top is { IsSingle: true } single)
        {
            misfits.TryAdd(single, path);
            hasListedSingle |= followsValue;
        }
        // The binder reads no property of an object that has no child.
        if (isSecondRun && followsValue && place.Top is { IsSingle: true } or { Setting: { IsArray: true, Children.Count: 0 } })
            return [AnyChild];
        if (focus?.Covers(path) != false)
            return null;
        var steps = focus.StepsFrom(path).Where(key => place.HasChild(key) || earlier.Contains(key, StringComparer.OrdinalIgnoreCase));
        return steps.Concat(earlier.Concat(place.ChildKeys).Take(1));
    }

    // The JIT compiler may inline the binder's methods into their callers, except those that catch, and these are the ones that matter.
    private static void OnException(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (OptionsRead.Current?.Check is not { } check || thrown.Exception is OutOfMemoryException)
            return;
        var callers = new StackTrace().GetFrames().Select(frame => frame.GetMethod()?.DeclaringType?.Assembly).OfType<Assembly>();
        var thrower = callers.FirstOrDefault(assembly => assembly != typeof(object).Assembly && assembly != typeof(BindingCheck).Assembly);
        if (thrower == Binder || check.IsAboutLastPath(thrown.Exception))
            check.OnFailure(thrown.Exception, scope: ConfigurationPath.GetParentPath(check.last.Path) ?? "");
    }

    private static ConfigurationFault WrongKind(SettingLayer layer, string path) => new(
        layer.IsSingle
            ? $"It has a single value where the options need an object or a collection. They read '{path}'."
            : $"It has an array where the options need an object. They read '{path}'.",
        layer.Register.Id,
        FaultKind.Value);

    // Returns the single value that has just got a made-up child. Code that only enumerates the settings reads that child next.
    private SettingLayer? WasJustListed(string path) =>
        isSecondRun && last is { IsListing: true, Place.Top: { IsSingle: true } single }
            && path.Equals(last.Path, StringComparison.OrdinalIgnoreCase)
            ? single
            : null;

    private string? MakeUpValue(string path, SettingPlace place)
    {
        // Only a type that takes null takes an empty text.
        if (place.Top is { Setting.Children: null })
            return "";
        // Other code may only ask whether the section exists.
        if (IsOnlyBinder || searched.Contains(path))
            unlisted[path] = place;
        return AnyValue;
    }

    private HashSet<ConfigurationFault> Run(Func<object> bind, ConfigurationRevision newest, ConfigurationRevision revision)
    {
        if (new OptionsRead(newest, revision) { Check = this, IsKept = false }.Run(bind).Failure is { } failure)
            OnFailure(failure, scope: "");
        if (suspects.Count > 0 || hasListedSingle)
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

    // The binder names the path of a value that it cannot convert.
    private bool IsAboutLastPath(Exception failure) =>
        failure is InvalidOperationException && failure.Message.Contains($"'{last.Path}'", StringComparison.Ordinal);

    private void OnFailure(Exception failure, string scope)
    {
        var place = IsAboutLastPath(failure) ? last.Place : null;
        if (!isSecondRun)
        {
            var reason = (failure is TargetInvocationException { InnerException: { } cause } ? cause : failure).Message;
            faults.Add(new(reason, place?.Top?.Register.Id, place?.Top is null ? FaultKind.Context : FaultKind.Value) { Scope = scope });
        }
        else if (place is { Top: { Setting: { Children: null, Value: null } } empty })
        {
            faults.Add(new($"It has null at '{last.Path}', but the options need a value.", empty.Register.Id, FaultKind.Value));
        }
        else if (place is { Top: not { Setting.Children: null } } && suspects.Contains(last.Path))
        {
            unlisted[last.Path] = place;
        }
    }
}
