using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Networking;
using Barnabas.Configuration;
using Barnabas.Server;

namespace Barnabas.Cli.Framework.Connections;

/// <summary>
/// The properties file that BARNABAS_COMMAND_CONFIG names, which stands in for <c>--bootstrap-server</c> and <c>--command-config</c>. Its addresses and its
/// credentials belong together: neither is combined with an explicit option for another cluster.
/// </summary>
/// <param name="path">The value of the variable. The file is read only if the command needs it.</param>
/// <param name="command">The name of the running command.</param>
/// <param name="notices">Standard error.</param>
internal sealed class ConnectionFile(string path, string command, TextWriter notices)
{
    public const string Variable = "BARNABAS_COMMAND_CONFIG";

    private const string Servers = "bootstrap.servers";
    private const string Controllers = "bootstrap.controllers";

    private static readonly AsyncLocal<ConnectionFile?> s_current = new();

    private static readonly string[] s_fileOptions = ["command-config", "producer.config", "consumer.config", "consumer-config", "admin.config", "config-file"];
    private static readonly string[] s_propertyOptions = ["command-property", "producer-property", "consumer-property", "producer-props"];

    // A command that is not listed counts as one that changes the cluster.
    private static readonly string[] s_readingCommands =
    [
        "broker-api-versions",
        "cluster-id",
        "describe",
        "describe-producers",
        "explain",
        "export",
        "find-hanging",
        "get-offsets",
        "health",
        "list",
        "list-endpoints",
        "query",
        "replica-verification",
    ];

    /// <summary>The file of the running command. Null if the variable is not set, or the command is not a client tool.</summary>
    public static ConnectionFile? Current
    {
        get => s_current.Value;
        set => s_current.Value = value;
    }

    /// <summary>Supplies the connection options that the command line leaves out.</summary>
    /// <param name="parsers">The parsers of the program and of its selected subcommand.</param>
    /// <param name="call">The parsed arguments.</param>
    /// <exception cref="VerbException">The file is invalid, or an explicit properties file comes without an address.</exception>
    public void Complete(IReadOnlyList<ArgumentParser> parsers, ArgumentSet call)
    {
        var options = parsers.SelectMany(parser => parser.Arguments).ToList();
        if (Named("bootstrap-server") is not [var server] || Named("command-config") is not [var config])
            return;
        var hasAddressOption = Named("bootstrap-server", "bootstrap-controller").Exists(call.Has);
        var addresses = ValuesOf(Named("bootstrap-server", "bootstrap-controller"))
            .Concat(ValuesOf(Named(s_propertyOptions)).Select(text => text.Split('=', 2)).Where(pair => pair is [Servers, _]).Select(pair => pair[1]))
            .ToList();
        var formerNames = parsers.SelectMany(parser => parser.Groups).Where(group => group.Arguments.Contains(config)).SelectMany(group => group.Arguments);
        if (ValuesOf(Named(s_fileOptions).Concat(formerNames)).FirstOrDefault() is { } explicitFile)
        {
            if (!hasAddressOption)
                call.Supply(server, addresses.LastOrDefault() ?? AddressIn(explicitFile));
            return;
        }

        var file = Load();
        var known = NodesOf([file[Servers], file.GetValueOrDefault(Controllers, "")]);
        if (addresses.Count > 0 && NodesOf(addresses).Except(known).FirstOrDefault() is { } other)
            notices.WriteLine($"Not using the settings of {Variable}, because {other} is not an address in {path}.");
        else
            call.Supply(config, path);
        if (hasAddressOption)
            return;
        call.Supply(server, addresses.LastOrDefault() ?? file[Servers]);
        if (addresses.Count == 0 && !OnlyReads(call))
            notices.WriteLine($"Using the cluster at {file[Servers]} ({Variable}={path}).");

        List<Argument> Named(params string[] names) => options.FindAll(option => option.Names.Any(name => names.Contains(name.TrimStart('-'))));

        IEnumerable<string> ValuesOf(IEnumerable<Argument> named) => named.Where(call.HasArgument).SelectMany(call.ValuesOf);
    }

    private static List<string> NodesOf(IReadOnlyList<string> addresses) =>
        [.. BootstrapAddresses.Parse(Servers, addresses).Select(node => $"{node.Host.ToLowerInvariant()}:{node.Port}")];

    private static string AddressIn(string explicitFile) =>
        ConfigFile.Load(explicitFile).GetValueOrDefault(Servers)?.Trim()
        ?? throw new VerbException($"{explicitFile} replaces the file of {Variable}, but has no {Servers}. Add that key, or specify --bootstrap-server.");

    private Dictionary<string, string> Load()
    {
        try
        {
            var file = ConfigFile.Load(path);
            if (string.IsNullOrWhiteSpace(file.GetValueOrDefault(Servers)))
                throw new ConfigException($"{path} has no {Servers}");
            file[Servers] = string.Join(',', file[Servers].Split([',', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries));
            _ = NodesOf([file[Servers], file.GetValueOrDefault(Controllers, "")]);
            if (ServiceSettings.FindMissingUrl(file) is { } key)
                throw new ConfigException($"{path} has no {key}, so it is unknown to which server its settings belong");
            return file;
        }
        catch (Exception error) when (error is HostException or ConfigException or IOException or UnauthorizedAccessException)
        {
            throw new VerbException($"{Variable}: {error.Message}", error);
        }
    }

    private bool OnlyReads(ArgumentSet call) =>
        s_readingCommands.Contains(call.Command?.Name ?? command)
        || command.EndsWith("-consumer", StringComparison.Ordinal)
        || call.Given.Any(option => option.Name is "list" or "describe");
}
