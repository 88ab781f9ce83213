using System.Globalization;
using System.Net;
using Barnabas.Cli.Framework;
using Barnabas.Configuration;
using Barnabas.Protocol.Threading;
using Barnabas.Server.Container;
using Barnabas.Server.Jvm;
using Barnabas.Server.Memory;
using Barnabas.WebConsole;

namespace Barnabas.Cli.Verbs.Server.WebConsole;

/// <summary>Runs a console for a list of clusters until shutdown. It starts even if a cluster is unreachable.</summary>
internal static class ClusterListRunner
{
    /// <summary>Runs the console role of a container, whose <c>listener.*</c> properties replace the options of barnabas console.</summary>
    public static Task<int> RunInContainerAsync(VerbContext context, ContainerSetup setup)
    {
        const string Source = "The kafka-ui environment";
        const string Prefix = "listener.";
        var properties = setup.Properties;
        if (!ushort.TryParse(Take("port"), CultureInfo.InvariantCulture, out var port))
            throw new VerbException("SERVER_PORT must be a port number");
        var address = ConsoleListener.ParseAddress(Take("base.path") ?? "", TakeList("allowed.hosts"), TakeList("trusted.proxies"));
        var listener = new ConsoleListener(Take("host")!, port, address);
        var tlsKeys = properties.Keys.Where(key => key.StartsWith(Prefix + "ssl.", StringComparison.Ordinal)).Select(key => key[Prefix.Length..]).ToList();
        try
        {
            if (tlsKeys.Count > 0)
                listener = listener.WithTls(tlsKeys.ToDictionary(key => key, key => Take(key)!), context.Time);
        }
        catch (ConfigException error)
        {
            throw new VerbException($"SERVER_SSL_KEY_STORE: {error.Message}");
        }
        foreach (var warning in setup.Warnings)
            context.Error.WriteLine($"WARNING: {warning}.");
        return RunAsync(context, listener, properties, Source, isReadOnly: false);

        string? Take(string key) => properties.Remove(Prefix + key, out var value) ? value : null;

        string[] TakeList(string key) => Take(key) is { } list ? [list] : [];
    }

    /// <param name="context">The process.</param>
    /// <param name="settings">The listener.</param>
    /// <param name="properties">The properties of a <see cref="ClusterList"/>.</param>
    /// <param name="source">The origin of the properties, for error messages.</param>
    /// <param name="isReadOnly">Whether all clusters are read-only.</param>
    public static async Task<int> RunAsync(
        VerbContext context,
        ConsoleListener settings,
        IReadOnlyDictionary<string, string> properties,
        string source,
        bool isReadOnly
    )
    {
        try
        {
            using var list = ClusterList.Parse(properties, ConsolePages.RequireFolder(context), client => LoginFile.Complete(client), context.Time);
            if (list.Ignored.Count > 0)
                context.Error.WriteLine($"WARNING: Ignored {string.Join(", ", list.Ignored)}: the console's clients have no such property.");
            var clusters = list
                .Clusters.Select(one => settings.Apply(one) with { ClusterName = one.ClusterName, IsReadOnly = one.IsReadOnly || isReadOnly })
                .ToList();
            var environment = ToolEnvironment.Of(context);
            using var outOfMemory = OutOfMemoryReporter.Install(logFile: "", context.Time, environment.LoggerFactory.CreateLogger("Barnabas.WebConsole"));
            var (listener, metricsEndpoint) = await settings.ListenAsync(environment);
            await using var metrics = metricsEndpoint;
            await using var console = await ConsoleServer.StartAsync(settings.Host, listener, clusters, environment);
            var reach = IPAddress.IsLoopback(console.EndPoint.Address) ? "Every user of this machine" : "WARNING: Everyone who can reach the console";
            foreach (var (cluster, _) in clusters.Zip(console.Clusters).Where(pair => !pair.Second.Sessions.RequiresSignIn))
                context.Error.WriteLine($"{reach} can {(cluster.IsReadOnly ? "read" : "read and change")} {cluster.DisplayName} without signing in.");
            context.Error.WriteLine($"Console: {settings.UrlOf(listener)} shows {string.Join(", ", clusters.Select(cluster => cluster.DisplayName))}.");
            await Task.Delay(Timeout.InfiniteTimeSpan, context.Time, context.Stop).Ended();
            return 0;
        }
        catch (ConfigException error)
        {
            throw new VerbException($"{source}: {error.Message}");
        }
    }
}
