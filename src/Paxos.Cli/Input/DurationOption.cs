using System.CommandLine;
using System.Globalization;
using Paxos.Remoting;

namespace Paxos.Cli.Input;

/// <summary>An option whose value is a number of seconds, or a duration with units.</summary>
internal sealed class DurationOption : Option<TimeSpan?>
{
    public DurationOption(string name, string description, TimeSpan min, TimeSpan max)
        : base(name)
    {
        Description = description;
        HelpName = "DURATION";
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            var duration = SettingText.Seconds(text);
            if (duration is null)
                result.AddError($"{name}: '{text}' is no duration. Write seconds, like 10 or 1.5, or units, like 500ms, 10s, 5m or 1h30m.");
            else if (duration == TimeSpan.Zero && max == TimeSpan.MaxValue)
                result.AddError($"{name}: '{text}' is no number of seconds above 0.");
            else if (duration < min || duration > max)
                result.AddError(string.Create(CultureInfo.InvariantCulture, $"{name}: '{text}' is not from {min.TotalSeconds} to {max.TotalSeconds:0} seconds."));
            return duration;
        };
    }
}
