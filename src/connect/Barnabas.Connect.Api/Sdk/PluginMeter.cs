using System.Diagnostics.Metrics;

namespace Barnabas.Connect.Sdk;

internal static class PluginMeter
{
    public const string Name = "Barnabas.Connect.Plugins";

    /// <summary>The meter of a context that was created without a worker.</summary>
    public static Meter Default { get; } = new(Name);
}
