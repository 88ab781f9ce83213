using Barnabas.Cli.Framework;
using Barnabas.Registry;
using Barnabas.Server.Container;

namespace Barnabas.Cli.Verbs.Server.Registry;

/// <summary>Runs a schema registry until shutdown, logging to standard output and <c>logs/schema-registry.log</c>.</summary>
internal static class RegistryRunner
{
    public static Task<int> RunAsync(VerbContext context, Dictionary<string, string> properties, string source, string? warning = null) =>
        new ServiceProcess("schema registry", "schema-registry", SchemaRegistryVariables.Prefix, "kafkastore.", "Barnabas.Registry").RunAsync(
            context,
            properties,
            source,
            warning,
            async environment =>
            {
                await using var telemetry = new RegistryTelemetry(context.Time);
                await telemetry.StartAsync(properties, environment);
                await using var server = await RegistryServer.StartAsync(properties, environment, environment.Transport, context.Stop);
                telemetry.Export(server);
                await Task.Delay(Timeout.InfiniteTimeSpan, context.Time, context.Stop);
            }
        );
}
