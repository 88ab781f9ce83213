using System.Reflection;

namespace Barnabas.Server;

/// <summary>Version information for <c>--version</c>.</summary>
internal static class Versions
{
    /// <summary>The Apache Kafka version whose protocol and tools Barnabas implements.</summary>
    public const string Kafka = "4.3.1";

    public static string Text => $"{Kafka} (Barnabas {Barnabas})";

    public static string Barnabas => Assembly.GetExecutingAssembly().GetName().Version?.ToString(3) ?? "0";
}
