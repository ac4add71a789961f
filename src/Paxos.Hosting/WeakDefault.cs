using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Hosting;
using Paxos.Actors;

namespace Paxos.Hosting;

/// <summary>A default for a setting of Akka.NET that yields to the app's value, even if the app appends its HOCON later.</summary>
/// <remarks>
/// Akka.Hosting has no step between the app's last call and the start of the actor system. So this value is resolved when it is read, as a
/// substitution is.
/// </remarks>
internal sealed class WeakDefault(AkkaConfigurationBuilder builder, string path, HoconValue byDefault) : IHoconElement
{
    private static readonly Config Recommended = PaxosExtension.RemotingConfig();

    private HoconValue Value => Layers().Select(ValueIn).FirstOrDefault(IsOfApp) ?? byDefault;

    /// <param name="defaults">Has the default at the path.</param>
    public static void Add(AkkaConfigurationBuilder builder, string path, Config defaults)
    {
        var config = ConfigurationFactory.ParseString($"{path} = unresolved");
        config.GetValue(path).NewValue(new WeakDefault(builder, path, defaults.GetValue(path)));
        // In front, because an app may have added the recommended settings, which are not its choice.
        builder.AddHocon(config, HoconAddMode.Prepend);
    }

    public bool IsString() => Value.IsString();

    public string GetString() => Value.GetString();

    public bool IsArray() => Value.IsArray();

    public IList<HoconValue> GetArray() => Value.GetArray();

    private IEnumerable<Config> Layers()
    {
        for (var layer = builder.Configuration.Value; layer is not null; layer = layer.Fallback)
            yield return layer;
    }

    // Config.GetValue would also search the layer's fallbacks.
    private HoconValue? ValueIn(Config layer) =>
        path.Split('.').Aggregate<string, HoconValue?>(layer.Root, (section, key) => section?.GetObject()?.GetKey(key));

    private bool IsOfApp(HoconValue? value) => value is not null
        && !value.Values.Exists(part => part is WeakDefault)
        && !(value.IsString() && value.GetString() == Recommended.GetString(path));
}
