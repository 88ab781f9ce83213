using System.Net;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Protocol.Threading;
using Barnabas.Server.Jvm;
using Barnabas.Server.Memory;
using Barnabas.WebConsole;

namespace Barnabas.Cli.Verbs.Server.WebConsole;

/// <summary>barnabas console: runs the web console for a cluster until stopped.</summary>
internal sealed class ConsoleVerb : Verb
{
    private const string JaasKey = "sasl.jaas.config";

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Runs a web console to monitor traffic and manage topics, records, groups, connectors and users.");
        var server = parser.Value("--bootstrap-server", "The servers of the cluster.", metavar: "HOST:PORT");
        var config = parser.Value(
            "--command-config",
            "A client properties file. If it contains credentials, all console users share their permissions. "
                + "Otherwise, users sign in if the cluster requires authentication.",
            metavar: "FILE"
        );
        var connect = parser.Value(
            "--connect",
            "Kafka Connect's REST API. Ignored if the worker belongs to another cluster.",
            defaultValue: "http://localhost:8083",
            metavar: "URL"
        );
        var registryOptions = new ConsoleRegistryOptions(parser);
        var readOnly = parser.Flag("--read-only", "Disallow changes to the cluster.");
        var host = parser.Value("--host", "The host to listen on.", defaultValue: "localhost");
        var port = parser.Value("--port", "The port to listen on; 0 picks a free port.", defaultValue: "8080");
        var basePath = parser.Value("--base-path", "The URL prefix behind a reverse proxy, such as /kafka. Defaults to the X-Forwarded-Prefix header.");
        var allowedHosts = parser.Value("--allowed-hosts", ConsoleListener.AllowedHostsHelp, metavar: "HOSTS");
        var proxies = parser.Value("--trusted-proxies", ConsoleListener.TrustedProxiesHelp, metavar: "LIST");
        var tls = parser.Value("--tls-config", "Serve HTTPS with the ssl.keystore.* settings in this properties file.", metavar: "FILE");
        var metricsAddress = parser.Value("--metrics-listener", "The address that serves Prometheus metrics.", metavar: "HOST:PORT");
        var clusterName = parser.Value("--cluster-name", ConsoleListener.ClusterNameHelp, metavar: "NAME");
        var clusters = parser.Value(
            "--clusters",
            "A properties file with several clusters: clusters.N.name, clusters.N.bootstrap.servers and so on. Replaces the options for a single cluster.",
            metavar: "FILE"
        );
        var options = parser.Parse(arguments);
        var published = ConsoleListener.ParseAddress(options.ValueOf(basePath) ?? "", options.ValuesOf(allowedHosts), options.ValuesOf(proxies));
        var settings = new ConsoleListener(options.Required(host), options.IntOf(port), published) { MetricsAddress = options.ValueOf(metricsAddress) }
            .WithTls(options.ValueOf(tls), context.Time)
            .WithClusterName(options.ValueOf(clusterName));
        if (options.ValueOf(clusters) is { } file)
        {
            if (options.Has(server) || options.Has(config) || options.Has(connect) || options.Has(clusterName) || registryOptions.AreSet(options))
                throw new VerbException("--clusters replaces --bootstrap-server, --command-config, --connect, --cluster-name and --schema-registry*");
            return await ClusterListRunner.RunAsync(context, settings, ToolClients.LoadProperties(file), file, options.Has(readOnly));
        }
        var properties = ToolClients.LoadProperties(options.ValueOf(config));
        if (options.ValueOf(server) is { } servers)
            properties["bootstrap.servers"] = servers;
        var hasOwnLogin = properties.ContainsKey(JaasKey);
        properties = LoginFile.Complete(properties);
        if (!Uri.TryCreate(options.Required(connect).TrimEnd('/') + "/", UriKind.Absolute, out var worker) || worker.Scheme is not ("http" or "https"))
            throw new VerbException("--connect must be a URL such as http://localhost:8083. Percent-encode special characters in a password.");
        using var registry = registryOptions.CreateClient(options);
        var pages = ConsolePages.RequireFolder(context);
        var environment = ToolEnvironment.Of(context);
        using var outOfMemory = OutOfMemoryReporter.Install(logFile: "", context.Time, environment.LoggerFactory.CreateLogger("Barnabas.WebConsole"));
        var (listener, metricsEndpoint) = await settings.ListenAsync(environment);
        await using var metrics = metricsEndpoint;
        var consoleOptions = new ConsoleOptions
        {
            Pages = pages,
            Properties = properties,
            Connect = worker,
            SchemaRegistry = registry,
            IsReadOnly = options.Has(readOnly),
        };
        await using var console = await ConsoleServer.StartAsync(settings.Host, listener, settings.Apply(consoleOptions), environment);
        await console.CheckAsync(context.Stop);
        if (!console.RequiresSignIn && SharedIdentityNotice(properties, hasOwnLogin, worker, console.EndPoint.Address, options.Has(readOnly)) is { } notice)
            context.Error.WriteLine(notice);
        if (!console.RequiresSignIn && registry is not null)
            context.Error.WriteLine("Everyone who can reach the console uses the schema registry with the console's identity, without signing in.");
        context.Error.WriteLine($"Console: {settings.UrlOf(listener)} shows the cluster at {properties["bootstrap.servers"]}; Ctrl+C ends it.");
        await Task.Delay(Timeout.InfiniteTimeSpan, context.Time, context.Stop).Ended();
        return 0;
    }

    /// <summary>Describes the credentials that all users of a console without sign-in share.</summary>
    /// <returns>Null if the console has no credentials and only this machine can reach it.</returns>
    internal static string? SharedIdentityNotice(
        IReadOnlyDictionary<string, string> properties,
        bool hasOwnLogin,
        Uri connect,
        IPAddress address,
        bool isReadOnly
    )
    {
        var protocol = properties.GetValueOrDefault("security.protocol", "").Trim().ToUpperInvariant();
        var credentials = new List<string>();
        if (protocol.StartsWith("SASL_", StringComparison.Ordinal))
            credentials.Add(hasOwnLogin || !properties.ContainsKey(JaasKey) ? "the login in --command-config" : "the login in the JAAS file of KAFKA_OPTS");
        if (protocol.EndsWith("SSL", StringComparison.Ordinal) && properties.Keys.Any(key => key is "ssl.keystore.location" or "ssl.keystore.key"))
            credentials.Add("the client certificate in --command-config");
        if (connect.UserInfo.Length > 0)
            credentials.Add("the Kafka Connect user in --connect");
        var identity = credentials.Count > 0 ? "with " + string.Join(" and ", credentials) : "from this machine, as User:ANONYMOUS";
        var effect = $"can {(isReadOnly ? "read" : "read and change")} the cluster {identity}, without signing in.";
        if (IPAddress.IsLoopback(address))
            return credentials.Count > 0 ? $"Every user of this machine {effect}" : null;
        return $"WARNING: The console listens on {address}. Everyone who can reach it {effect} "
            + "Use --host localhost, a proxy that authenticates users, or a SASL configuration without sasl.jaas.config so that users sign in.";
    }
}
