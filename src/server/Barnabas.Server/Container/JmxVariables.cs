using System.Text.RegularExpressions;

namespace Barnabas.Server.Container;

/// <summary>Serves the built-in metrics on the port of a Prometheus JMX exporter agent, and reports other agents and JMX ports as ignored.</summary>
internal static partial class JmxVariables
{
    private const string MetricsListener = "barnabas.metrics.listener";

    public static void Apply(ContainerSetup setup)
    {
        var ports = setup.TakeAll(name => name is "JMX_PORT" or "KAFKA_JMX_PORT");
        setup.WarnIgnored(ports.Select(pair => pair.Key), $"there is no JMX port; {MetricsListener} serves Prometheus metrics");
        foreach (var variable in (string[])["KAFKA_OPTS", "KAFKA_JMX_OPTS", "EXTRA_ARGS", "JAVA_TOOL_OPTIONS"])
        {
            foreach (Match agent in Agent().Matches(setup.Variables.GetValueOrDefault(variable, "")))
            {
                var (jar, address, file) = (agent.Groups["jar"].Value, agent.Groups["address"].Value, agent.Groups["file"].Value);
                if (address.Length == 0 || !jar.Contains("jmx", StringComparison.OrdinalIgnoreCase))
                    setup.WarnIgnored([$"{jar} in {variable}"], "Java agents cannot run");
                else if (setup.Host.Exists(file) && setup.Host.ReadFile(file).Contains("httpServer", StringComparison.Ordinal))
                    setup.WarnIgnored([$"{jar} in {variable}"], "its httpServer settings cannot be applied, so the metrics port stays closed");
                else if (setup.Properties.TryAdd(MetricsListener, address.Contains(':', StringComparison.Ordinal) ? address : $"0.0.0.0:{address}"))
                    setup.WarnIgnored([$"the rules in {file}"], $"the built-in metrics are served on {address} instead");
            }
        }
    }

    [GeneratedRegex("""-javaagent:(?<jar>[^\s=]+)(=(?<address>([\w.-]+:)?\d+):(?<file>[^\s"']+))?""")]
    private static partial Regex Agent();
}
