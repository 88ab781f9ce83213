using System.Text.RegularExpressions;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Admin.Apply.Clients;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Client;
using Barnabas.Configuration.Providers;
using Barnabas.Metadata.Image;

namespace Barnabas.Cli.Verbs.Admin.Apply;

/// <summary>The directory of <c>barnabas start --apply</c>: what it needs from the node, and its application.</summary>
internal sealed class StartupApply
{
    private const string ProviderPackage = "org.apache.kafka.common.config.provider.";

    private readonly string _directory;
    private readonly Definitions _wanted;
    private readonly ApplyRun _run;

    /// <exception cref="VerbException">The files have errors, which were printed.</exception>
    public StartupApply(VerbContext context, string directory)
    {
        (_directory, _wanted) = (directory, DirectoryReader.Read(directory));
        _run = new(_wanted, new(context, context.Error, isJson: false));
        if (_run.RejectFiles())
            throw new VerbException("The node was not started.");
    }

    /// <summary>Whether the node has an authorizer only because <see cref="AddAuthorizer"/> added one, which restricts nobody.</summary>
    public bool StoresAclsOnly { get; private set; }

    public bool NeedsConnect => _wanted.Connectors.Count > 0;

    public bool NeedsRegistry =>
        _wanted.Subjects.Count > 0
        || _wanted.Connectors.Values.SelectMany(connector => connector.Config).Any(setting => IsDefaultRegistry(setting.Key, setting.Value.Value));

    /// <summary>The worker's config providers. Its REST API has no login, so they resolve only the variables and paths that the directory names.</summary>
    public Dictionary<string, string> WorkerSettings()
    {
        var variables = _wanted
            .Connectors.Values.SelectMany(connector => connector.Config.Values)
            .SelectMany(value => ConfigVariables.Find(value.Value))
            .Select(variable => variable[2..^1].Split(':', 2))
            .ToLookup(parts => parts[0], parts => parts[1]);
        var settings = new Dictionary<string, string>();
        Add("env", "EnvVar", "allowlist.pattern", string.Join('|', variables["env"].Select(Regex.Escape)));
        foreach (var (name, type) in ((string, string)[])[("file", "File"), ("dir", "Directory"), ("directory", "Directory")])
        {
            var paths = variables[name].Select(rest => rest.Split(':')[0]).Where(path => path.Length > 0).Select(Path.GetFullPath);
            Add(name, type, "allowed.paths", string.Join(',', paths));
        }
        return settings;

        void Add(string name, string type, string parameter, string allowed)
        {
            if (allowed.Length == 0)
                return;
            settings[ConfigVariables.Key] = settings.TryGetValue(ConfigVariables.Key, out var others) ? $"{others},{name}" : name;
            settings[$"{ConfigVariables.Prefix}{name}.class"] = $"{ProviderPackage}{type}ConfigProvider";
            settings[$"{ConfigVariables.Prefix}{name}.param.{parameter}"] = allowed;
        }
    }

    /// <summary>Lets a node without security settings store the directory's ACLs. Its clients are anonymous, so they stay unrestricted.</summary>
    public void AddAuthorizer(Dictionary<string, string> properties)
    {
        StoresAclsOnly = _wanted.Acls.Count > 0 && !properties.Keys.Any(AffectsSecurity);
        if (!StoresAclsOnly)
            return;
        properties["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
        properties["super.users"] = "User:ANONYMOUS";
    }

    /// <summary>Applies the directory, and returns the lines for the banner. The node keeps running after a failure, because the remedy needs it.</summary>
    public async Task<string> RunAsync(
        IReadOnlyList<NodeEndpoint> endpoints,
        string? workerUrl,
        string? registryUrl,
        ClientEnvironment clients,
        CancellationToken stop
    )
    {
        var open = endpoints.FirstOrDefault(endpoint => endpoint.SecurityProtocol == (short)Configuration.Brokers.SecurityProtocol.Plaintext);
        if (open is null)
            return "  apply    FAILED: the node has no PLAINTEXT listener. Run barnabas apply with --command-config.\n";
        if ((NeedsConnect && workerUrl is null) || (_wanted.Subjects.Count > 0 && registryUrl is null))
            return $"  apply    FAILED: {_directory} needs a service that does not run.\n";
        var addresses = new ClusterAddresses(
            new() { ["bootstrap.servers"] = $"{open.Host}:{open.Port}" },
            workerUrl is null
                ? null
                : (new Uri(workerUrl.Replace("[::]", "localhost", StringComparison.Ordinal).Replace("0.0.0.0", "localhost", StringComparison.Ordinal)), null),
            registryUrl is null ? null : new() { ["schema.registry.url"] = registryUrl }
        );
        await using var cluster = new ClusterClients(addresses, clients, stop);
        var code = await _run.RunAsync(cluster);
        return (code == 0 ? $"  applied  {_directory}\n" : $"  apply    FAILED: see above, and then run barnabas apply {_directory}\n")
            + (StoresAclsOnly ? "  acls     stored, but not enforced, because clients do not log in to this node\n" : "");
    }

    // Keys such as barnabas.metrics.listener configure no Kafka listener.
    private static bool AffectsSecurity(string key) =>
        key is "authorizer.class.name" or "super.users"
        || (key.Contains("listener", StringComparison.Ordinal) && !key.StartsWith("barnabas.", StringComparison.Ordinal));

    private static bool IsDefaultRegistry(string key, string value) =>
        key.EndsWith("schema.registry.url", StringComparison.Ordinal)
        && Uri.TryCreate(value, UriKind.Absolute, out var url)
        && url is { IsLoopback: true, Port: 8081 };
}
