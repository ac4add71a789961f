namespace Paxos.TestKit.AkkaCluster.Shims;

/// <summary>What the shims need of a run.</summary>
/// <remarks>
/// The shims name no other assembly of Paxos. So a rewritten program that is started outside a test needs only this assembly, and the build
/// step locks none of the files that it replaces.
/// </remarks>
internal abstract class Simulation
{
    /// <summary>Null outside virtual time, where each shim calls the real thing.</summary>
    [field: ThreadStatic]
    public static Simulation? Current { get; set; }

    /// <summary>The clock of the process whose code runs.</summary>
    public abstract TimeProvider Clock { get; }

    /// <summary>Runs the action in a later step of the process whose code runs.</summary>
    public abstract void Post(Action action);

    /// <summary>Lets the work go on that a blocking wait needs.</summary>
    public abstract void RunWhileBlocked(Task awaited, TimeSpan timeout);

    /// <inheritdoc cref="Detours.Take"/>
    public abstract object? Take(Detour detour, string method, object self, object?[] arguments);

    /// <inheritdoc cref="Detours.OnCacheOptions"/>
    public abstract void OnCacheOptions(object options);
}

/// <summary>Marks a class whose public methods replace those of a type of .NET.</summary>
/// <remarks>
/// A shim has the name and the parameters of its original. A first parameter <c>self</c> is the instance, and <c>New</c> is a constructor.
/// An accessor of a property is a method with the name of the property.
/// Static constructors prefer a shim whose name ends in <c>Static</c>.
/// </remarks>
/// <param name="type">The full name of the type.</param>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class ShimsOfAttribute(string type) : Attribute
{
    public string Type => type;
}

/// <summary>Marks a shim that static constructors do not get, because its result would outlive the run.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class PerRunAttribute : Attribute;
