using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.RestProxy;
using Barnabas.Server;
using Barnabas.Server.Container;

namespace Barnabas.Cli.Verbs.Server.Proxy;

/// <summary>kafka-rest-start: runs a REST Proxy against any Kafka cluster.</summary>
internal sealed class RestProxyStartVerb : Verb
{
    public static Task<int> RunAsync(VerbContext context, Dictionary<string, string> properties, string source, string? warning)
    {
        var process = new ServiceProcess("REST Proxy", "kafka-rest", RestProxyVariables.Prefix, "client.", ProxyServer.Category);
        return process.RunAsync(context, properties, source, warning, ServeAsync);

        async Task ServeAsync(Barnabas.Client.ClientEnvironment environment)
        {
            properties.Remove("barnabas.metrics.listener", out var metricsAddress);
            await using var server = await ProxyServer.StartAsync(properties, environment, environment.Transport);
            await using var metrics = await ServiceMetrics.StartAsync(metricsAddress, () => server.Certificates, environment);
            await Task.Delay(Timeout.InfiniteTimeSpan, context.Time, context.Stop);
        }
    }

    public override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        if (arguments is not [var file and not "--help"])
            throw new UsageException("USAGE: kafka-rest-start [-daemon] kafka-rest.properties\n", 1, toStandardError: true);
        var properties = ConfigFile.Load(file);
        var container = ContainerHost.OfImage();
        ContainerSettings.CheckFileCommand(container, RestProxyVariables.Prefix, properties);
        var isIgnored = container?.Settings.Any(pair => pair.Key.StartsWith(RestProxyVariables.Prefix, StringComparison.Ordinal)) is true;
        return RunAsync(context, properties, file, isIgnored ? $"This command reads its settings from {file}, and not from KAFKA_REST_ variables" : null);
    }
}

/// <summary>kafka-rest-stop: stops the proxies started from this installation, and waits for them to exit.</summary>
internal sealed class RestProxyStopVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        new ArgumentParser("Stops the REST Proxies that kafka-rest-start runs.").Parse(arguments);
        var running = RunningNodes.FindRestProxies(context);
        if (running.Count == 0)
            throw new VerbException("No REST Proxy to stop");
        await StopVerb.WaitForExitAsync(context, RunningNodes.Stop(running, context.Error));
        return 0;
    }
}
