using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Threading;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Herding.State;

/// <summary>How failed connectors and tasks are restarted automatically: the <c>task.restart.*</c> settings of a connector.</summary>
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

    /// <summary>Schedules the next restart. An instance that has run for longer than the maximum backoff starts over with the initial backoff.</summary>
    public ScheduledRestart Schedule(int earlierAttempts, DateTimeOffset startedAt, DateTimeOffset now)
    {
        var attempt = now - startedAt > MaxBackoff ? 1 : earlierAttempts + 1;
        return new(attempt, now + ExponentialBackoff.After(attempt, InitialBackoff, MaxBackoff));
    }

    private static TimeSpan Duration(ConfigValues values, string name) => TimeSpan.FromMilliseconds(Math.Min(LimitMs, values.GetLong(Prefix + name)));
}

internal sealed record ScheduledRestart(int Attempt, DateTimeOffset Time)
{
    /// <summary>The line that is appended to the trace of the status.</summary>
    public string Note =>
        $"\nRestart attempt {Attempt} is scheduled for {Time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture)} "
        + "(see task.restart.backoff.ms; set task.restart.enable=false to disable restarts)";
}
