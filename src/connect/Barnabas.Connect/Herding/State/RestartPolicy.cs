using Barnabas.Configuration;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Herding.State;

/// <summary>How failed tasks are restarted automatically: the <c>task.restart.*</c> settings of a connector.</summary>
internal sealed record RestartPolicy(TimeSpan InitialBackoff, TimeSpan MaxBackoff)
{
    private const string Prefix = "task.restart.";

    // Keeps deadlines within the range of DateTimeOffset.
    private static readonly long LimitMs = (long)TimeSpan.FromDays(3650).TotalMilliseconds;

    /// <summary>Returns null if restarts are disabled or their settings are invalid. Other invalid settings do not prevent a restart.</summary>
    public static RestartPolicy? Of(IReadOnlyDictionary<string, string> configs)
    {
        var definition = new ConfigDef();
        foreach (var key in ConnectorKeys.Source.Keys.Where(key => key.Name.StartsWith(Prefix, StringComparison.Ordinal)))
            definition.Define(key);
        try
        {
            var values = definition.Parse(configs);
            return values.GetBoolean(Prefix + "enable") ? new RestartPolicy(Duration(values, "backoff.ms"), Duration(values, "backoff.max.ms")) : null;
        }
        catch (ConfigException)
        {
            return null;
        }
    }

    private static TimeSpan Duration(ConfigValues values, string name) => TimeSpan.FromMilliseconds(Math.Min(LimitMs, values.GetLong(Prefix + name)));
}
